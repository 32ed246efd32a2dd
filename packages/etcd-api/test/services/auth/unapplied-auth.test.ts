/** A member without a quorum may serve its local state only if its permissions are up to date. */
import { type AuthRequest, encodeCommand, type KvStateMachine } from '@coracle/kv-state-machine'
import type { Entry, NodeStatus } from '@coracle/raft-core'
import { expect, test } from 'vitest'
import { hasUnappliedAuthChange } from '../../../src/services/access/unapplied-auth.ts'

type Content = Pick<Entry, 'type' | 'data'>

const command = (data: Uint8Array): Content => ({ type: 'command', data })
const auth = (request: AuthRequest): Content => command(encodeCommand({ type: 'auth', request }))
const key = Uint8Array.of(1)
const PUT = command(encodeCommand({ type: 'put', request: { key, value: key } }))
const ENABLE = auth({ type: 'enable' })

const state = (enabled: boolean) => ({ auth: { enabled } }) as KvStateMachine

/** The first entry is applied, and each read returns up to two entries. */
function nodeWith(...contents: Content[]) {
  const log = contents.map((content, at) => ({ ...content, index: at + 1, term: 1 }))
  return {
    status: () => ({ appliedIndex: 1, durableIndex: log.length }) as NodeStatus,
    readLog: async (from: number) => log.slice(from - 1, from + 1),
  }
}

test.each<[string, boolean, boolean, Content]>([
  ['enabling authentication', true, true, ENABLE],
  ['deleting a user', false, true, auth({ type: 'user-delete', user: 'ann' })],
  ['a login', false, false, auth({ type: 'authenticate', user: 'ann', revision: 1, secret: 's' })],
  ['a token renewal', false, false, auth({ type: 'keep-tokens', revision: 1, now: 1, tokens: [] })],
  ['a put', false, false, PUT],
  ['a command in another format', false, false, command(Uint8Array.of(255))],
  ['an entry that is not a command', false, false, { ...ENABLE, type: 'no-op' }],
])(
  '%s is a change without authentication: %s, and with it: %s',
  async (_, ifDisabled, ifEnabled, content) => {
    const node = nodeWith(PUT, content)
    expect(await hasUnappliedAuthChange(node, state(false))).toBe(ifDisabled)
    expect(await hasUnappliedAuthChange(node, state(true))).toBe(ifEnabled)
  },
)

test.each([1, 2, 3, 4])('a change at index %i counts unless it is applied', async (index) => {
  const node = nodeWith(...[PUT, PUT, PUT, PUT].with(index - 1, ENABLE))
  expect(await hasUnappliedAuthChange(node, state(false))).toBe(index > 1)
})

test('a log that cannot be read is assumed to contain a change', async () => {
  const { status } = nodeWith(PUT, PUT)
  const readLog = () => Promise.reject(new Error('compacted'))
  expect(await hasUnappliedAuthChange({ status, readLog }, state(false))).toBe(true)
  expect(await hasUnappliedAuthChange({ status }, state(false))).toBe(true)
})
