/** The expected messages are those of release 0.12. Members of other releases read them. */
import { expect, test } from 'vitest'
import {
  findCallerMismatch,
  findPeerMismatch,
  parseMismatch,
} from '../../src/transport/handshake-identity.ts'

const own = { cluster: 'shop', id: 'b' }
const caller = { cluster: 'shop', id: 'a', to: 'b', isSelf: false }

test.each([
  [{ cluster: 'test' }, 'wrong cluster: node a belongs to test, but node b to shop', 'cluster'],
  [
    { cluster: 'test', id: 'b', to: 'c' },
    'wrong cluster: node b belongs to test, but node b to shop',
    'cluster',
  ],
  [{ id: 'b', to: 'c' }, 'wrong node: the peer wants to reach c, this is b', 'node'],
  [{ id: 'b' }, 'duplicate node id: the peer claims to be b, which is this node', 'duplicate'],
  [{ id: 'b', isSelf: true }, 'the transport has called itself', null],
])('a caller with %j is rejected in the released words', (changes, message, kind) => {
  expect(findCallerMismatch({ ...caller, ...changes }, own)).toBe(message)
  expect(parseMismatch(`refused: ${message}`)).toBe(kind)
})

test.each([
  [{ cluster: 'test', id: 'c' }, 'wrong cluster: the peer belongs to test, not to shop', 'cluster'],
  [{ cluster: 'shop', id: 'c' }, 'wrong node: the peer is c, not b', 'node'],
])('a response from %j is rejected in the released words', (peer, message, kind) => {
  expect(findPeerMismatch(peer, own)).toBe(message)
  expect(parseMismatch(message)).toBe(kind)
})

test('matching identities are accepted', () => {
  expect([findCallerMismatch(caller, own), findPeerMismatch(own, own)]).toEqual([null, null])
})

test("a mismatch escapes the control characters in a peer's names", () => {
  const own = { cluster: 'shop', id: 'a' }
  const odd = 'x\n\x1b'
  const messages = [
    findCallerMismatch({ cluster: odd, id: odd, to: 'a', isSelf: false }, own),
    findCallerMismatch({ cluster: 'shop', id: 'b', to: odd, isSelf: false }, own),
    findPeerMismatch({ ...own, cluster: odd }, own),
    findPeerMismatch({ ...own, id: odd }, own),
  ]
  for (const message of messages) expect(message).toMatch(/^\P{Cc}*x%0A%1B\P{Cc}*$/u)
})
