/** A restarted member has data, but must not serve it before it has caught up with a leader. */
import { type AuthRequest, encodeCommand } from '@coracle/kv-state-machine'
import type { Entry } from '@coracle/raft-core'
import { describe, expect, onTestFinished, test } from 'vitest'
import { createEtcdServices, type EtcdServerOptions, type Rpc } from '../../../src/index.ts'
import { FakeCall } from '../../support/fake-call.ts'
import { outcomeOf } from '../../support/guarded.ts'
import { type Harness, startHarness, text } from '../../support/harness.ts'
import { stagedTime } from '../../support/staged-time.ts'

const key = text('a')
const PUT = encodeCommand({ type: 'put', request: { key, value: text('new') } })
const auth = (request: AuthRequest): Uint8Array => encodeCommand({ type: 'auth', request })
const ADD_ROOT = [
  auth({ type: 'user-add', user: 'root', passwordHash: '', noPassword: true }),
  auth({ type: 'user-grant-role', user: 'root', role: 'root' }),
]
const ENABLE = auth({ type: 'enable' })
const NOBODY = { details: 'etcdserver: user name is empty' }
const TIMED_OUT = { details: 'etcdserver: request timed out' }
const UNCONFIRMED = { details: expect.stringContaining('unconfirmed changes to authentication') }

/** Starts a follower that has no leader. Its log ends with the commands in `unapplied`. */
async function restarted(
  options: Partial<EtcdServerOptions> = {},
  unapplied: readonly Uint8Array[] = [],
) {
  const time = stagedTime()
  const log = unapplied.map((data, at): Entry => ({
    index: 4 + at,
    term: 2,
    type: 'command',
    data,
  }))
  const harness = await startHarness({ environment: time, ...options }, (node) => {
    const lastIndex = 3 + log.length
    node.changeStatus({ role: 'follower', leader: null, lastIndex, durableIndex: lastIndex })
    node.hold()
    // Return one entry at a time, and let only reads that need a leader wait.
    const read = node.read.bind(node)
    Object.assign(node, {
      readLog: async (from: number) => log.filter(({ index }) => index === from),
      read: (how?: object) => (how === undefined ? read() : Promise.resolve(3)),
    })
  })
  onTestFinished(() => harness[Symbol.asyncDispose]())
  return { ...harness, time }
}

function apply({ stateMachine }: Pick<Harness, 'stateMachine'>, commands: readonly Uint8Array[]) {
  stateMachine.apply(commands.map((data, at) => ({ index: 4 + at, term: 2, data })))
}

/** Simple tokens make one read of their own at startup. */
const OWN_READS = 1

test('a serializable read includes the entries that the member had not applied at startup', async () => {
  const member = await restarted()
  const read = member.client.call('KV/Range', { key, serializable: true })
  await member.node.holding(OWN_READS + 1)
  apply(member, [PUT])
  member.node.release()
  expect(await read).toMatchObject({ kvs: [{ value: 'new' }] })
})

test.each([
  ['KV/Range', { key, serializable: true }],
  ['KV/Put', { key }],
  ['Cluster/MemberAdd', { peerURLs: ['http://b:2380'] }],
  ['Maintenance/Defragment', {}],
  ['Inspection/Usage', {}],
  ['Inspection/Activity', {}],
])('%s is authorized after the member has caught up', async (method, request) => {
  const member = await restarted()
  const outcome = outcomeOf(member.client.call(method, request))
  await member.node.holding(OWN_READS + 1)
  apply(member, [...ADD_ROOT, ENABLE])
  member.node.release()
  expect(await outcome).toMatchObject(NOBODY)
})

test('a request that requires a leader fails immediately, so that the client can fail over', async () => {
  const { client, node } = await restarted()
  const put = outcomeOf(client.call('KV/Put', { key }, { metadata: { hasleader: 'true' } }))
  expect(await Promise.race([put, node.holding(OWN_READS + 1)])).toMatchObject({
    details: 'etcdserver: no leader',
  })
})

test('a leader that is still replaying its log holds requests too', async () => {
  await using member = await startHarness({ limits: { requestTimeoutMs: 20 } }, (node) => {
    node.changeStatus({ role: 'leader', appliedIndex: 2, lastIndex: 3 })
    node.hold()
  })
  const read = member.client.call('KV/Range', { key, serializable: true })
  expect(await outcomeOf(read)).toMatchObject(TIMED_OUT)
})

test('the response to a progress request has the revision after catching up', async () => {
  const member = await restarted()
  using watch = member.client.duplex('Watch/Watch')
  watch.send({ progress_request: {} })
  watch.send({ create_request: { key } })
  await member.node.holding(OWN_READS + 1)
  apply(member, [PUT])
  member.node.release()
  expect(await watch.next()).toMatchObject({ header: { revision: 2 } })
})

test.each(['KV/Put', 'KV/Txn'])('a held %s counts towards maxPendingBytes', async (method) => {
  const { client, node } = await restarted({ limits: { maxPendingBytes: 15_000 } })
  const put = { key, value: new Uint8Array(10_000) }
  const request = method === 'KV/Put' ? put : { success: [{ request_put: put }] }
  const first = outcomeOf(client.call(method, request))
  await node.holding(OWN_READS + 1)
  expect(await outcomeOf(client.call(method, request))).toMatchObject({ code: 8 })
  node.release()
  expect(await first).toBe('answered')
})

describe.each(['Maintenance/Status', 'Inspection/Report', 'Cluster/MemberList'])('%s', (method) => {
  test('works without a quorum after one second, even if the member expects authentication', async () => {
    const { client, node, time } = await restarted({ expectsAuth: true })
    const first = outcomeOf(client.call(method))
    await node.holding(OWN_READS + 1)
    time.advance(1_000)
    expect([await first, await outcomeOf(client.call(method))]).toEqual(['answered', 'answered'])
  })

  test('needs credentials if the member catches up within that time', async () => {
    const member = await restarted()
    const outcome = outcomeOf(member.client.call(method))
    await member.node.holding(OWN_READS + 1)
    apply(member, [...ADD_ROOT, ENABLE])
    member.node.release()
    expect(await outcome).toMatchObject(NOBODY)
  })
})

describe('a snapshot of a member that does not catch up', () => {
  async function save({ client, node, time }: Awaited<ReturnType<typeof restarted>>) {
    const outcome = outcomeOf(client.stream('Maintenance/Snapshot'))
    await node.holding(OWN_READS + 1)
    time.advance(7_400)
    return await outcome
  }

  test('is saved if there is no leader, but the member keeps holding reads', async () => {
    const member = await restarted({}, [PUT, ...ADD_ROOT])
    expect(await save(member)).toBe('answered')
    const read = outcomeOf(member.client.call('KV/Range', { key, serializable: true }))
    await member.node.holding(OWN_READS + 2)
    member.time.advance(7_400)
    expect(await read).toMatchObject(TIMED_OUT)
  })

  test.each([
    ['is saved if the disk is full', true, 'answered'],
    ['times out if the member is only slow', false, expect.objectContaining({ code: 14 })],
  ])('with a leader %s', async (_, isFull, outcome) => {
    const member = await restarted({ isDiskFull: () => isFull })
    member.node.changeStatus({ leader: 'b' })
    expect(await save(member)).toEqual(outcome)
  })

  test('needs credentials if authentication is enabled', async () => {
    const login = auth({ type: 'authenticate', user: 'root', revision: 3, secret: 's' })
    const member = await restarted({}, [login])
    apply(member, [...ADD_ROOT, ENABLE])
    expect(await save(member)).toMatchObject(NOBODY)
  })

  test('is rejected if an unapplied entry enables authentication', async () => {
    expect(await save(await restarted({}, [...ADD_ROOT, ENABLE]))).toMatchObject(UNCONFIRMED)
  })

  test('is rejected if an unapplied entry changes a user', async () => {
    const member = await restarted({}, [auth({ type: 'user-delete', user: 'ann' })])
    apply(member, [...ADD_ROOT, ENABLE])
    expect(await save(member)).toMatchObject(UNCONFIRMED)
  })

  test('is rejected if the log cannot be read', async () => {
    const member = await restarted({}, [PUT])
    Object.assign(member.node, { readLog: () => Promise.reject(new Error('truncated')) })
    expect(await save(member)).toMatchObject(UNCONFIRMED)
  })
})

test('a watch stream with several held requests ends with a timeout', async () => {
  const { node, stateMachine, time } = await restarted()
  const ids = { cluster: { id: 1n }, member: { id: 1n } }
  await using services = createEtcdServices({ ...ids, node, stateMachine, environment: time })
  const rpc = services.rpcs.get('/etcdserverpb.Watch/Watch') as Extract<Rpc, { kind: 'duplex' }>
  const call = new FakeCall<object, object>()
  rpc.call(call)
  // Requests that are in transit arrive although the stream is paused.
  call.ask({ progress_request: {} }, { progress_request: {} })
  const ended = new Promise<void>((resolve) => call.onceOver(resolve))
  time.advance(7_400)
  await ended
  expect(call.ended).toMatchObject({ message: TIMED_OUT.details })
})
