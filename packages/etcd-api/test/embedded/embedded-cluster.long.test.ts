/** Tests `reset`, `advanceTime` and the other test helpers of embedded servers and clusters. */
import { Code, etcdClient } from '@coracle/etcd-client'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import {
  type EmbeddedCluster,
  type EmbeddedServer,
  startCluster,
  startServer,
} from '../../src/index.ts'

const root = { name: 'root', password: 'secret' }

describe.each([
  ['a server', startServer],
  ['a cluster', startCluster],
])('%s', (_, start) => {
  let etcd: EmbeddedServer | EmbeddedCluster
  beforeAll(async () => {
    etcd = await start({ auth: { bcryptCost: 4 } })
  })
  beforeEach(() => etcd.reset())
  afterAll(() => etcd.close())

  const enableAuth = async (): Promise<void> => {
    const { users, roles, auth } = etcd.client
    await users.add(root)
    await roles.add('root')
    await users.grantRole({ user: 'root', role: 'root' })
    await auth.enable()
  }

  test('reset deletes all data and disables authentication', async () => {
    const { client } = etcd
    await client.put('plain', '')
    await client.put('leased', '', { lease: await client.leases.grant(600) })
    await client.raw.call('etcdserverpb.Maintenance/Alarm', { action: 1, memberID: 1, alarm: 1 })
    await enableAuth()
    await etcd.reset()
    expect((await client.range({ prefix: '' })).count).toBe(0)
    for (const part of [client.leases, client.users, client.roles, client.alarms])
      expect(await part.list()).toEqual([])
  })

  test('advanceTime expires a lease at its TTL, even with authentication enabled', async () => {
    await enableAuth()
    await using client = etcd.connect({ user: root })
    const lease = await client.leases.grant(3_600)
    await client.put('session', '', { lease })
    await etcd.advanceTime(3_000_500)
    expect((await client.leases.get(lease))?.remainingTtl).toBeLessThanOrEqual(600)
    await etcd.advanceTime(599_500)
    expect(await client.get('session')).toBeNull()
  })

  test('a lease with keep-alive expires only if the clock jumps by its full TTL', async () => {
    await using lease = await etcd.client.lease(600)
    await etcd.client.put('holder', '', { lease })
    for (let step = 0; step < 10; step++) await etcd.advanceTime(300_000)
    expect([lease.ended.aborted, (await etcd.client.get('holder'))?.lease]).toEqual([
      false,
      lease.id,
    ])
    await etcd.advanceTime(600_000)
    expect([lease.ended.aborted, await etcd.client.get('holder')]).toEqual([true, null])
  })

  test.each([[null], [3], [{ listen: '127.0.0.1:0' }], [{ listen: [2379] }], [{ members: '3' }]])(
    'rejects invalid options %j',
    async (options) => {
      await expect(start(options as never)).rejects.toThrow(/must be|unknown option/)
    },
  )
})

test.each([[{ storage: './data' }], [{ dataDir: './data' }]])(
  'startServer rejects invalid options %j',
  async (options) => {
    await expect(startServer(options as never)).rejects.toThrow(/storage/)
  },
)

test('a newly started member serves serializable reads while partitioned', async () => {
  await using cluster = await startCluster()
  const { client } = cluster.members[2]!
  await cluster.partition([cluster.members[2]!])
  expect(await client.get('k', { serializable: true, retry: false })).toBeNull()
  await expect(client.put('k', '', { retry: false })).rejects.toMatchObject({
    outcome: 'not-applied',
  })
})

describe('an embedded cluster', () => {
  let cluster: EmbeddedCluster
  beforeAll(async () => {
    cluster = await startCluster({ listen: ['127.0.0.1:0'] })
  })
  beforeEach(() => cluster.reset())
  afterAll(() => cluster.close())

  test('a stopped leader can rejoin with its data and port after a new leader is elected', async () => {
    const leader = await cluster.leader()
    await cluster.client.put('before', '1')
    await Promise.all([leader.stop(), leader.stop()])
    expect([leader.isRunning, (await cluster.leader()) === leader]).toEqual([false, false])
    await cluster.client.put('after', '2')
    await expect(leader.client.put('a', '', { waitForReady: false })).rejects.toMatchObject({
      code: Code.UNAVAILABLE,
      outcome: 'not-applied',
    })
    await leader.restart()
    await using remote = etcdClient({ endpoints: leader.endpoints })
    for (const client of [remote, leader.client])
      expect((await client.range({ prefix: '' })).count).toBe(2)
  })

  test('stops replicating to partitioned members', async () => {
    const leader = await cluster.leader()
    await leader.client.put('k', 'old')
    await cluster.partition([leader])
    await cluster.client.put('k', 'new')
    expect((await leader.client.get('k', { serializable: true }))?.text).toBe('old')
    await expect(leader.client.put('k', 'lost', { timeoutMs: 50 })).rejects.toMatchObject({
      message: 'etcdserver: no leader',
      outcome: 'not-applied',
    })
    await cluster.heal()
    expect((await leader.client.get('k'))?.text).toBe('new')
  })

  test('reset() restores a cluster that has lost its quorum', async () => {
    for (const member of cluster.members.slice(1)) await member.stop()
    await expect(cluster.leader()).rejects.toThrow('without a majority')
    await cluster.reset()
    const { members } = await cluster.client.members.list()
    expect(members.flatMap(({ clientUrls }) => clientUrls).sort()).toEqual(
      [...cluster.endpoints].sort(),
    )
  })
})
