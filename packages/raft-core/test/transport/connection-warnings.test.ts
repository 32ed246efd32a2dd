import { expect, test } from 'vitest'
import { describeEvent } from '../../src/index.ts'
import { ConnectionWarnings, handshakeError } from '../../src/transport/connection-warnings.ts'

const PEER = { id: 'b', address: 'b:1' }
const REFUSED = Object.assign(new Error('refused by certificate-host'), { code: 'ECONNREFUSED' })
const REJECTED = handshakeError('wrong\ncluster')
const ONE_WAY = /^PEER_UNREACHABLE .*"b:1".*connects to this node/

function setUp() {
  let nowMs = 0
  const messages: string[] = []
  const warnings = new ConnectionWarnings('a', { now: () => nowMs }, (text, code) =>
    messages.push(`${code} ${text}`),
  )
  warnings.setPeers([PEER])
  /** Runs an action once a second, and returns the new warnings. */
  function repeat(seconds: number, action: () => void): string[] {
    for (let at = 0; at < seconds; at++, nowMs += 1_000) action()
    return messages.splice(0)
  }
  return { warnings, repeat }
}

test.each([
  ['is down', REFUSED, 300, '5 minutes'],
  ['rejects the handshake', REJECTED, 6, '"wrong\\ncluster"'],
])('a peer that %s is reported once per lasting outage', (_, error, quietSeconds, text) => {
  const { warnings, repeat } = setUp()
  const fail = () => warnings.failed(PEER, error)
  for (let outage = 0; outage < 2; outage++) {
    expect(repeat(quietSeconds, fail)).toEqual([])
    warnings.setPeers([PEER])
    expect(repeat(1, fail)).toEqual([expect.stringContaining(text)])
    expect(repeat(1_000, fail)).toEqual([])
    warnings.connected(PEER.id)
  }
})

test('unknown callers cause at most one warning', () => {
  const { warnings, repeat } = setUp()
  expect(repeat(500, () => warnings.failed({ id: 'x', address: 'x:1' }, REJECTED))).toEqual([])
  expect(repeat(500, () => warnings.rejectedCaller('x:1', { code: 'ECONNRESET' }))).toEqual([])
  expect(repeat(500, () => warnings.rejectedCaller('x:1', REJECTED))).toHaveLength(1)
})

test('rejected callers are reported again after a member has connected', () => {
  const { warnings, repeat } = setUp()
  const reject = () => warnings.rejectedCaller('b:2', REJECTED)
  expect(repeat(500, reject)).toHaveLength(1)
  warnings.connected(PEER.id)
  expect(repeat(500, reject)).toEqual([expect.stringMatching(/^CALLER_REJECTED/)])
})

test('a mistake that affects both directions is not also reported for the caller', () => {
  const { warnings, repeat } = setUp()
  warnings.failed(PEER, REJECTED)
  expect(repeat(500, () => warnings.rejectedCaller('b:2', REJECTED))).toEqual([])
})

test('an unknown caller causes no warning while every member is connected', () => {
  const { warnings, repeat } = setUp()
  let heard = ['b', 'c']
  const members = ['a', ...heard].map((id) => ({ id, address: `${id}:1` }))
  warnings.setPeers(members, (id) => heard.includes(id))
  const scan = () => warnings.rejectedCaller('x:1', REJECTED)
  expect(repeat(500, scan)).toEqual([])
  heard = ['b']
  expect(repeat(500, scan)).toEqual([expect.stringMatching(/^CALLER_REJECTED/)])
})

test.each([
  ['refused: wrong node: this is d', [/^ADDRESS_TAKEN .*replaceMember/, /^PEER_UNREACHABLE/]],
  ['refused: wrong cluster: node a belongs to x', [/^PEER_REJECTED .*same cluster name$/]],
  ['invalid certificate', [/^PEER_REJECTED .*certificates and transport options$/]],
])('the rejection "%s" has its own advice', (why, patterns) => {
  const { warnings, repeat } = setUp()
  expect(repeat(400, () => warnings.failed(PEER, handshakeError(why)))).toEqual(
    patterns.map((pattern) => expect.stringMatching(pattern)),
  )
})

test('dropped messages are reported once', () => {
  const { warnings, repeat } = setUp()
  expect(repeat(5, () => warnings.droppedMessage('b', 'too large'))).toHaveLength(1)
})

test('describeEvent describes the events of a transport', () => {
  const event = { type: 'peer-unreachable', peer: 'b', address: 'b:1', why: 'timeout' } as const
  expect(describeEvent(event)).toBe('cannot reach b:1: timeout')
})

test('a member that connects but accepts no connections is reported once, after five seconds', () => {
  const { warnings, repeat } = setUp()
  warnings.setPeers([PEER], () => true)
  const fail = () => warnings.failed(PEER, REFUSED)
  for (let outage = 0; outage < 2; outage++) {
    expect(repeat(5, fail)).toEqual([])
    expect(repeat(1, fail)).toEqual([expect.stringMatching(ONE_WAY)])
    expect(repeat(1_000, fail)).toEqual([])
    warnings.connected(PEER.id)
  }
})

test('a firewall that drops connections is reported after the second timeout', () => {
  const { warnings, repeat } = setUp()
  warnings.setPeers([PEER], () => true)
  const timeOut = () => warnings.failed(PEER, 'handshake timeout')
  expect([...repeat(1, timeOut), ...repeat(4, () => {})]).toEqual([])
  expect(repeat(1, timeOut)).toEqual([expect.stringMatching(ONE_WAY)])
})

test('a member that returns from a reported outage with a wrong port is reported again', () => {
  const { warnings, repeat } = setUp()
  const fail = () => warnings.failed(PEER, REFUSED)
  expect(repeat(400, fail)).toEqual([expect.stringContaining('5 minutes')])
  warnings.setPeers([PEER], () => true)
  expect(repeat(10, fail)).toEqual([expect.stringMatching(ONE_WAY)])
})

test('a member that is only briefly connected in one direction is not reported', () => {
  const { warnings, repeat } = setUp()
  let attempts = 0
  warnings.setPeers([PEER], () => attempts % 5 !== 0)
  expect(repeat(100, () => (attempts++, warnings.failed(PEER, REFUSED)))).toEqual([])
})
