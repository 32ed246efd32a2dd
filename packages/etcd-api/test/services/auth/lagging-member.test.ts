/** A request at a lagging member is authorized against the state that it reads or changes. */
import { type AuthRequest, type CommandInit, encodeCommand } from '@coracle/kv-state-machine'
import { ownCommand } from '@coracle/kv-state-machine/internal'
import { expect, onTestFinished, test, vi } from 'vitest'
import { FAST, outcomeOf, startWithAuth } from '../../support/guarded.ts'
import { type Harness, startHarness, text } from '../../support/harness.ts'

const key = text('secret')
const NOBODY = { details: 'etcdserver: user name is empty' }
const ENABLE: readonly AuthRequest[] = [
  { type: 'user-add', user: 'root', passwordHash: '', noPassword: true },
  { type: 'user-grant-role', user: 'root', role: 'root' },
  { type: 'enable' },
]

/** Applies commands that were committed through another member. */
function apply({ stateMachine }: Harness, commands: readonly CommandInit[]): void {
  const encoded = commands.map((command) => ownCommand(encodeCommand(command)))
  stateMachine.apply(encoded.map((data, at) => ({ index: 100 + at, term: 2, data })))
}

/**
 * Sends a request to a member that learns of `auth enable` only while the request waits. The member
 * believes that it leads, as a former leader does after a pause.
 */
async function whileEnabling(send: (member: Harness) => Promise<unknown>) {
  const forward = vi.fn(async () => null)
  const member = await startHarness({ auth: FAST, forward })
  onTestFinished(() => member[Symbol.asyncDispose]())
  const { node } = member
  node.hold()
  const outcome = outcomeOf(send(member))
  await Promise.race([node.holding(1), outcome])
  apply(member, [
    ...ENABLE.map((request) => ({ type: 'auth', request }) as const),
    { type: 'put', request: { key, value: key } },
  ])
  node.release()
  return { outcome: await outcome, forward, proposed: node.commands }
}

test.each([
  ['KV/Range', { key }],
  ['KV/Range', { key, revision: 1_000 }],
  ['KV/Txn', { success: [{ request_range: { key } }] }],
  ['Lease/LeaseTimeToLive', { ID: 1, keys: true }],
  ['Cluster/MemberList', { linearizable: true }],
  ['Maintenance/Alarm', {}],
  ['Auth/UserList', {}],
  ['Auth/UserGet', { name: 'root' }],
  ['Auth/UserGet', { name: 'unknown' }],
  ['Auth/RoleList', {}],
  ['Auth/RoleGet', { role: 'root' }],
  ['Migration/State', {}],
  ['Election/Leader', { name: key }],
])('%s is denied if authentication is enabled while it waits (%#)', async (method, request) => {
  const { outcome } = await whileEnabling(({ client }) => client.call(method, request))
  expect(outcome).toMatchObject(NOBODY)
})

test('RangeStream is denied if authentication is enabled while it waits', async () => {
  const { outcome } = await whileEnabling(({ client }) => client.firstOf('KV/RangeStream', { key }))
  expect(outcome).toMatchObject(NOBODY)
})

test.each([
  ['Lease/LeaseKeepAlive', { ID: 1 }],
  ['Migration/Replay', { fragment: true }],
])('%s ends if authentication is enabled while a request waits', async (method, request) => {
  const { outcome } = await whileEnabling(async ({ client }) => {
    using stream = client.duplex(method)
    stream.send(request)
    return await stream.next()
  })
  expect(outcome).toMatchObject(NOBODY)
})

test.each([
  ['Cluster/MemberAdd', { peerURLs: ['http://b:2380'] }],
  ['Cluster/MemberAddWithPromotion', { peerURLs: ['http://b:2380'] }],
  ['Cluster/MemberRemove', { ID: 1 }],
  ['Cluster/MemberUpdate', { ID: 1, peerURLs: ['http://b:2380'] }],
  ['Cluster/MemberPromote', { ID: 1 }],
  ['Inspection/MoveLeader', { targetID: 1 }],
  ['Migration/Follow', { following: true }],
  ['Migration/Transition', { phase: 'following' }],
])('a member catches up before it authorizes %s', async (method, request) => {
  const { outcome, forward, proposed } = await whileEnabling(({ client }) =>
    client.call(method, request),
  )
  expect(outcome).toMatchObject(NOBODY)
  expect(forward).not.toHaveBeenCalled()
  expect(proposed).toEqual([])
})

test('LeaseTimeToLive does not list a forbidden key that was attached while it waited', async () => {
  await using server = await startWithAuth()
  const { client, node, tokens } = server
  await server.manage('Lease/LeaseGrant', { ID: 1, TTL: 600 })
  node.hold()
  const metadata = { token: tokens.ann }
  const outcome = outcomeOf(
    client.call('Lease/LeaseTimeToLive', { ID: 1, keys: true }, { metadata }),
  )
  await node.holding(1)
  apply(server, [{ type: 'put', request: { key, value: key, lease: 1n } }])
  // The key is detached again before the response is checked.
  const keysOfLease = server.stateMachine.keysOfLease.bind(server.stateMachine)
  vi.spyOn(server.stateMachine, 'keysOfLease').mockImplementation((id) => {
    const keys = keysOfLease(id)
    apply(server, [{ type: 'put', request: { key, value: key } }])
    return keys
  })
  node.release()
  expect(await outcome).toMatchObject({ details: 'etcdserver: permission denied' })
})
