import { type ClientHttp2Session, connect, type IncomingHttpHeaders } from 'node:http2'
import { codecNamed, METHODS, type MethodSchema } from '@coracle/etcd-protocol'
import { until } from '@coracle/tooling-test-support'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { CLUSTER_ID, type Harness, startHarness, text } from '../../support/harness.ts'
import { type RealMember, startRealCluster } from '../../support/real-cluster.ts'
import { stagedTime } from '../../support/staged-time.ts'

/**
 * CANCELLED and DEADLINE_EXCEEDED. If the server returns these codes before the client's own
 * deadline, etcd's client retries the call, even if it is a write.
 */
const REPEATED = ['1', '4']

const key = text('k')
const leader = { name: text('n'), key, rev: 1, lease: 1 }

/** Requests that go through Raft, so they block while the fake node is paused. */
const WRITES: Record<string, object> = {
  'KV/Put': { key },
  'KV/DeleteRange': { key },
  'KV/Txn': { success: [{ request_put: { key } }] },
  'KV/Compact': { revision: 1 },
  'Lease/LeaseGrant': { TTL: 60 },
  'Lease/LeaseRevoke': { ID: 1 },
  'Maintenance/Alarm': { action: 1, memberID: 1, alarm: 1 },
  'Auth/AuthEnable': {},
  'Auth/AuthDisable': {},
  'Auth/Authenticate': { name: 'ann', password: 'ann' },
  'Auth/UserAdd': { name: 'ann', password: 'ann' },
  'Auth/UserDelete': { name: 'ann' },
  'Auth/UserChangePassword': { name: 'ann', password: 'ann' },
  'Auth/UserGrantRole': { user: 'ann', role: 'ann' },
  'Auth/UserRevokeRole': { name: 'ann', role: 'ann' },
  'Auth/RoleAdd': { name: 'ann' },
  'Auth/RoleDelete': { role: 'ann' },
  'Auth/RoleGrantPermission': { name: 'ann', perm: { key } },
  'Auth/RoleRevokePermission': { role: 'ann', key },
  'Lock/Lock': { name: key },
  'Lock/Unlock': { key },
  'Election/Campaign': { name: key },
  'Election/Proclaim': { leader },
  'Election/Resign': { leader },
}

/**
 * Sends a gRPC request over raw HTTP/2. Unlike a real client, it does not enforce the deadline
 * locally, so the test sees the status that the server returns.
 */
function ask(
  session: ClientHttp2Session,
  { service, method, requestType, responseStream }: MethodSchema,
  request: object,
  timeout: string,
): Promise<IncomingHttpHeaders> {
  return new Promise((resolve, reject) => {
    const stream = session.request({
      ':method': 'POST',
      ':path': `/${service}/${method}`,
      'content-type': 'application/grpc',
      te: 'trailers',
      'grpc-timeout': timeout,
    })
    stream.once('response', (head) => {
      if (head['grpc-status'] !== undefined) resolve(head)
    })
    stream.once('trailers', resolve).once('error', reject).resume()
    // A response stream that expires within a message is reset without a status. None is a write.
    stream.once('close', () =>
      responseStream ? resolve({}) : reject(new Error(`${method} was reset without a status`)),
    )
    const bytes = codecNamed(requestType).encode(request)
    const prefix = Buffer.alloc(5)
    prefix.writeUInt32BE(bytes.length, 1)
    stream.end(Buffer.concat([prefix, bytes]))
  })
}

describe('a call that exceeds its deadline', () => {
  let harness: Harness
  let session: ClientHttp2Session
  beforeAll(async () => {
    harness = await startHarness({ auth: { bcryptCost: 4 } })
    session = connect(`http://${harness.address}`)
    harness.node.hold()
  })
  afterAll(async () => {
    session.destroy()
    await harness[Symbol.asyncDispose]()
  })

  const oneWay = METHODS.filter(({ requestStream }) => !requestStream)
  const nameOf = ({ service, method }: MethodSchema): string =>
    `${service.slice(service.indexOf('.') + 1)}/${method}`

  test.each(Object.entries(WRITES))("%s returns etcd's timeout error", async (name, request) => {
    const schema = oneWay.find((each) => nameOf(each) === name)
    if (schema === undefined) throw new Error(`no method ${name}`)
    expect(await ask(session, schema, request, '20m')).toMatchObject({
      'grpc-status': '14',
      'grpc-message': 'etcdserver: request timed out',
    })
  })

  test("an expired call never returns a status that would make etcd's client retry a write", async () => {
    const answers = oneWay.map(async (schema) => {
      const answer = await ask(session, schema, WRITES[nameOf(schema)] ?? {}, '20m')
      return [nameOf(schema), answer['grpc-status']] as const
    })
    for (const [name, status] of await Promise.all(answers))
      expect(REPEATED, name).not.toContain(status)
  })
})

describe('a cancelled write', () => {
  test('a write that timed out without a leader is not applied after the next election', async () => {
    await using cluster = await startRealCluster({}, { electionTicks: 10 })
    const [{ client, node }] = cluster.followers as [RealMember]
    await client.call('KV/Range', { key })
    cluster.network.partition(['a'], ['b'], ['c'])
    await until(() => node.status().leader === null)
    const options = { deadline: Date.now() + 100 }
    const asked = [
      client.call('KV/Put', { key }, options),
      client.call('Lease/LeaseGrant', { TTL: 60 }, options),
    ]
    for (const { status } of await Promise.allSettled(asked)) expect(status).toBe('rejected')
    cluster.network.heal()
    // Proposals are applied in order, so any earlier write would be applied before this put
    // completes.
    await client.call('KV/Put', { key: text('later') })
    expect(await client.call('KV/Range', { key })).not.toHaveProperty('kvs')
    expect(await client.call('Lease/LeaseLeases')).not.toHaveProperty('leases')
  })

  test('a cancelled membership change is not executed by the next leader', async () => {
    const time = stagedTime()
    await using harness = await startHarness({
      environment: time,
      cluster: { id: CLUSTER_ID, strictReconfigCheck: false },
    })
    const { client, node } = harness
    const change = vi.spyOn(node, 'changeMembership')
    node.changeStatus({ role: 'follower', leader: null })
    let cancel = (): void => {}
    const onCall = (call: { cancel(): void }): void => {
      cancel = () => call.cancel()
    }
    const request = { peerURLs: ['http://d:1'] }
    const given = client.call('Cluster/MemberAdd', request, { onCall })
    const kept = client.call('Cluster/MemberAdd', request)
    // A round trip ensures that the server has received all earlier messages on this connection.
    await client.call('Health/Check')
    cancel()
    await expect(given).rejects.toMatchObject({ code: 1 })
    await client.call('Health/Check')
    node.changeStatus({ role: 'leader', leader: node.status().id })
    time.advance(50)
    await expect(kept).rejects.toMatchObject({ code: 2 })
    expect(change).toHaveBeenCalledTimes(1)
  })

  test('a membership change that is cancelled during the quorum check is not proposed', async () => {
    await using harness = await startHarness()
    const { client, node } = harness
    const change = vi.spyOn(node, 'changeMembership')
    let cancel = (): void => {}
    const onCall = (call: { cancel(): void }): void => {
      cancel = () => call.cancel()
    }
    const request = { peerURLs: ['http://d:1'], isLearner: true }
    node.hold()
    const given = client.call('Cluster/MemberAdd', request, { onCall })
    await node.holding(1)
    const kept = client.call('Cluster/MemberAdd', request)
    await node.holding(2)
    cancel()
    await expect(given).rejects.toMatchObject({ code: 1 })
    await client.call('Health/Check')
    node.release()
    await expect(kept).rejects.toMatchObject({ code: 2 })
    expect(change).toHaveBeenCalledTimes(1)
  })
})
