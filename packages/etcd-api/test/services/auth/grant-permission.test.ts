import { decodeCommand, kvStateMachine } from '@coracle/kv-state-machine'
import { expect, test } from 'vitest'
import { type Harness, startHarness, text } from '../../support/harness.ts'

const TYPES = ['read', 'write', 'readwrite'] as const
type Type = (typeof TYPES)[number]

/**
 * Starts a server with a role that can read the key `app` and has `type` access to the prefix
 * `app`.
 */
async function withRole(type: Type): Promise<Harness> {
  const harness = await startHarness()
  await harness.client.call('Auth/RoleAdd', { name: 'r' })
  await harness.client.call('Auth/RoleGrantPermission', { name: 'r', perm: { key: text('app') } })
  await grantPrefix(harness, type)
  return harness
}

function grantPrefix({ client }: Harness, type: Type): Promise<unknown> {
  const perm = { permType: TYPES.indexOf(type), key: text('app'), range_end: text('apq') }
  return client.call('Auth/RoleGrantPermission', { name: 'r', perm })
}

const typesOf = ({ auth }: Harness['stateMachine']) =>
  auth.role('r')?.permissions.map(({ type }) => type)

test.each<[Type, Type]>([
  ['readwrite', 'read'],
  ['readwrite', 'write'],
  ['write', 'read'],
])(
  'changes a permission from %s to %s when another permission has the same start key',
  async (before, after) => {
    await using harness = await withRole(before)
    await grantPrefix(harness, after)
    expect(typesOf(harness.stateMachine)).toEqual(['read', after])
  },
)

test('does not revoke the old permission when the new one only adds access', async () => {
  await using harness = await withRole('read')
  await grantPrefix(harness, 'read')
  await grantPrefix(harness, 'readwrite')
  expect(harness.node.commands.map(decodeCommand)).not.toContainEqual({
    type: 'auth',
    request: expect.objectContaining({ type: 'role-revoke-permission' }),
  })
})

test('the state machine applies a permission grant in the same way as older releases', async () => {
  await using harness = await withRole('readwrite')
  await grantPrefix(harness, 'read')
  const replayed = kvStateMachine()
  const log = harness.node.commands.map((data, at) => ({ index: at + 1, term: 1, data }))
  replayed.apply(log.slice(0, -2))
  expect(typesOf(replayed)).toEqual(['read', 'readwrite', 'read'])
})

test('two concurrent grants for the same range leave only one permission', async () => {
  await using harness = await withRole('readwrite')
  await Promise.all([grantPrefix(harness, 'read'), grantPrefix(harness, 'write')])
  expect(typesOf(harness.stateMachine)).toHaveLength(2)
})
