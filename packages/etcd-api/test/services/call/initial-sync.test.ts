/** A restarted member has data, but must not serve it before it has caught up with a leader. */
import { setImmediate } from 'node:timers/promises'
import { type AuthRequest, encodeCommand } from '@coracle/kv-state-machine'
import { etcdClient } from '@coracle/etcd-client'
import { RaftError } from '@coracle/raft-core'
import { describe, expect, onTestFinished, test } from 'vitest'
import { createEtcdServices, type EtcdServerOptions, type Rpc } from '../../../src/index.ts'
import { memberServices } from '../../../src/services/services.ts'
import { FakeCall } from '../../support/fake-call.ts'
import { outcomeOf } from '../../support/guarded.ts'
import { type Harness, rawClient, startHarness, text } from '../../support/harness.ts'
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

/** Starts a follower that has no leader. */
async function restarted(options: Partial<EtcdServerOptions> = {}) {
  const time = stagedTime()
  const harness = await startHarness({ environment: time, ...options }, (node) => {
    node.changeStatus({ role: 'follower', leader: null })
    node.hold()
  })
  onTestFinished(() => harness[Symbol.asyncDispose]())
  return { ...harness, time }
}

function apply({ stateMachine }: Pick<Harness, 'stateMachine'>, commands: readonly Uint8Array[]) {
  stateMachine.apply(commands.map((data, at) => ({ index: 4 + at, term: 2, data })))
}

/** The initial sync and simple tokens each make a read of their own at startup. */
const OWN_READS = 2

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

test('a request that requires a leader waits while the member has had no time to hear from it', async () => {
  const { client, node } = await restarted()
  const metadata = { hasleader: 'true' }
  const put = outcomeOf(client.call('KV/Put', { key }, { metadata }))
  using watch = client.duplex('Watch/Watch', metadata)
  watch.send({ create_request: { key } })
  await Promise.race([put, node.holding(OWN_READS + 2)])
  node.changeStatus({ leader: 'b' })
  node.release()
  expect(await put).toBe('answered')
  expect(await watch.next()).toMatchObject({ created: true })
})

test('a request that requires a leader fails immediately after an election timeout without one', async () => {
  const { client, node, time } = await restarted()
  time.advance(1_000)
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

describe('a member that has not caught up', () => {
  const SERVING = { status: 1 }
  const NOT_SERVING = { status: 2 }

  test('is skipped by clients, unless they ask for a starting member', async () => {
    const starting = await restarted()
    await using healthy = await startHarness()
    const endpoints = [starting.address, healthy.address]
    await using client = etcdClient({ endpoints })
    await client.put('key', 'value')
    expect(healthy.stateMachine.revision).toBe(2)
    await using tool = etcdClient({ endpoints: starting.address, allowStartingMember: true })
    expect(await tool.raw.call('grpc.health.v1.Health/Check')).toMatchObject(NOT_SERVING)
  })

  test('catches up without any request, and then serves the clients that waited', async () => {
    const { address, node, time } = await restarted()
    node.release(new RaftError('UNAVAILABLE', 'no leader'))
    node.hold()
    using client = rawClient(address)
    const health = client.call('Health/Check')
    await expect.poll(() => (time.advance(100), node.held)).toBe(1)
    node.release()
    expect(await health).toMatchObject(SERVING)
  })

  test('reports NOT_SERVING to a gRPC health watch, and then SERVING', async () => {
    const { client, node } = await restarted()
    const statuses = client.each('Health/Watch')[Symbol.asyncIterator]()
    expect((await statuses.next()).value).toMatchObject(NOT_SERVING)
    node.release()
    expect((await statuses.next()).value).toMatchObject(SERVING)
    await statuses.return?.(undefined)
  })

  test.each([
    ['/health?serializable=true', 503],
    ['/readyz/serializable_read', 503],
    ['/livez', 200],
    ['/livez/serializable_read', 200],
    ['/metrics', 200],
  ])('responds to %s with %d', async (path, status) => {
    const { address, node } = await restarted()
    const get = async (): Promise<number> => {
      const response = await fetch(`http://${address}${path}`)
      await response.text()
      return response.status
    }
    expect(await get()).toBe(status)
    node.release()
    expect(await get()).toBe(200)
  })

  test.each([
    ['/health?serializable=true', 200],
    ['/health', 503],
    ['/readyz/serializable_read', 503],
  ])('responds to %s on the metrics port with %d', async (path, status) => {
    const { server } = await restarted({ listenMetrics: ['127.0.0.1:0'] })
    const response = await fetch(`http://${server.metricsAddresses[0]}${path}`)
    await response.text()
    expect(response.status).toBe(status)
  })

  test('does not fail its liveness probe for an alarm that may have been disarmed', async () => {
    const member = await restarted({ listenMetrics: ['127.0.0.1:0'] })
    const url = `http://${member.server.metricsAddresses[0]}/health?serializable=true`
    const probe = async () => (await fetch(url)).json()
    const alarm = { memberId: 'a', type: 'no-space' } as const
    apply(member, [encodeCommand({ type: 'alarm', request: { action: 'raise', alarm } })])
    expect(await probe()).toMatchObject({ health: 'true' })
    member.node.release()
    await expect.poll(probe).toMatchObject({ reason: 'ALARM NOSPACE' })
  })

  test('authorizes a snapshot only after it has caught up', async () => {
    const member = await restarted()
    const outcome = outcomeOf(member.client.stream('Maintenance/Snapshot'))
    await member.node.holding(OWN_READS + 1)
    apply(member, [...ADD_ROOT, ENABLE])
    member.node.release()
    expect(await outcome).toMatchObject(NOBODY)
  })
})

test.each([
  ['is ready only after its automatic promotion', '1ac0de5', false],
  ['that is promoted manually is ready when it has caught up', '1', true],
])('a learner %s', async (_, id, isReadyAsLearner) => {
  const { node, stateMachine, time } = await restarted()
  const { membership } = node.status()
  node.changeStatus({ id, membership: { ...membership, learners: [id] } })
  const ids = { cluster: { id: 1n }, member: { id: BigInt(`0x${id}`) } }
  await using services = memberServices({ ...ids, node, stateMachine, environment: time })
  const isReady = () => Promise.race([services.ready.then(() => true), setImmediate(false)])
  node.release()
  expect(await isReady()).toBe(isReadyAsLearner)
  node.changeStatus({ membership })
  time.advance(100)
  expect(await isReady()).toBe(true)
})

test('health checks fail until a learner has been promoted automatically', async () => {
  const time = stagedTime()
  const id = '1ac0de5'
  await using member = await startHarness({ environment: time }, (node) => {
    const membership = { ...node.status().membership, learners: [id] }
    node.changeStatus({ id, role: 'follower', leader: 'b', membership })
  })
  const { address, client, node } = member
  const paths = ['/health', '/health?serializable=true', '/readyz/serializable_read', '/livez']
  const probe = () =>
    Promise.all(paths.map(async (path) => (await fetch(`http://${address}${path}`)).status))
  expect(await probe()).toEqual([503, 503, 503, 200])
  const statuses = client.each('Health/Watch')[Symbol.asyncIterator]()
  expect((await statuses.next()).value).toMatchObject({ status: 2 })
  node.changeStatus({ membership: { ...node.status().membership, learners: [] } })
  time.advance(100)
  expect((await statuses.next()).value).toMatchObject({ status: 1 })
  await statuses.return?.(undefined)
  expect(await probe()).toEqual([200, 200, 200, 200])
})

describe('a waiting request counts towards maxPendingBytes', () => {
  const limits = { maxPendingBytes: 15_000 }
  const large = { key: new Uint8Array(10_000) }
  const json = JSON.stringify({ key: Buffer.from(large.key).toString('base64') })
  const TOO_MANY = { details: 'etcdserver: too many requests' }

  test.each([
    ['KV/Put', large],
    ['KV/Range', large],
    ['KV/DeleteRange', large],
    ['KV/Txn', { success: [{ request_put: large }] }],
    ['KV/Txn', { compare: [large] }],
    ['Auth/Authenticate', { name: 'n'.repeat(10_000) }],
  ])('%s during startup', async (method, request) => {
    const { client, node } = await restarted({ limits })
    const first = outcomeOf(client.call(method, request))
    await node.holding(OWN_READS + 1)
    expect(await outcomeOf(client.call('KV/Put', large))).toMatchObject(TOO_MANY)
    node.release()
    await first
    expect(await outcomeOf(client.call('KV/Put', large))).toBe('answered')
  })

  test.each<[string, (member: Harness) => Promise<unknown>]>([
    ['gRPC', ({ client }) => client.call('KV/Range', large)],
    [
      'JSON',
      ({ address }) => fetch(`http://${address}/v3/kv/range`, { method: 'POST', body: json }),
    ],
    ['an in-process client', ({ server }) => server.client.get(large.key)],
  ])('a linearizable read through %s', async (_, read) => {
    await using member = await startHarness({ limits })
    member.node.hold()
    const first = read(member)
    await member.node.holding(1)
    expect(await outcomeOf(member.client.call('KV/Put', large))).toMatchObject(TOO_MANY)
    member.node.release()
    await first
  })

  test('the creation of a watch during startup', async () => {
    const { client, node } = await restarted({ limits })
    using watch = client.duplex('Watch/Watch')
    watch.send({ create_request: large })
    await node.holding(OWN_READS + 1)
    expect(await outcomeOf(client.call('KV/Put', large))).toMatchObject(TOO_MANY)
  })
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
