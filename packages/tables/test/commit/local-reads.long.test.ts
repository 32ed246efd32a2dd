import type { ClusterMember } from '@coracle/etcd-api'
import type { EtcdClient } from '@coracle/etcd-client'
import { VirtualCluster, VirtualLink } from '@coracle/test-fixtures/tables'
import { virtualWorld } from '@coracle/test-clock'
import { describe, expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { database, table } from '../../src/index.ts'
import { range, toCode, useServer } from '../support/server.ts'
import { startBench } from '../support/virtual.ts'

const tables = {
  rows: table({ schema: z.object({ n: z.number() }), indexes: { byN: { on: ['n'] } } }),
}
const LOCAL = { consistency: 'local' } as const

/** Overriding a client method forces reads to use RPCs instead of the in-process fast path. */
const byRequests = (client: EtcdClient): EtcdClient => ({
  ...client,
  txn: (txn, options) => client.txn(txn, options),
})

async function startThree(connect = (client: EtcdClient): EtcdClient => client) {
  const world = virtualWorld()
  const cluster = await VirtualCluster.start(world, 3)
  onTestFinished(async () => void (await cluster.stop()))
  const open = (client: EtcdClient) =>
    database(connect(client), { prefix: 'db/', tables, timeoutMs: 5_000, onError() {} })
  const leader = await cluster.admin.leader()
  const follower = cluster.admin.members.find((each) => each !== leader) as ClusterMember
  const [near, far] = [open(follower.client), open(leader.client)]
  await Promise.all([near.ready(), far.ready()])
  return { world, cluster, leader, follower, near, far, open }
}

describe.for([
  ['with direct reads', undefined],
  ['with RPC reads', byRequests],
] as const)('local consistency %s', ([, connect]) => {
  test('a member without a quorum serves only local reads', async () => {
    const { cluster, follower, near, far, open } = await startThree(connect)
    await near.transaction(({ rows }) => rows.put('a', { n: 1 }))
    await cluster.admin.partition([follower])
    await far.transaction(({ rows }) => rows.put('a', { n: 2 }))
    const old = [{ key: 'a', value: { n: 1 } }]
    expect(await near.read(({ rows }) => rows.byN.list(1), LOCAL)).toEqual(old)
    expect(await near.read(({ rows }) => rows.count(), LOCAL)).toBe(1)
    expect(await open(follower.client).read(({ rows }) => rows.list(), LOCAL)).toEqual(old)
    expect(await toCode(near.read(({ rows }) => rows.get('a')))).toBe('TIMEOUT')
    expect(await toCode(near.transaction(({ rows }) => rows.get('a')))).toBe('TIMEOUT')
    expect(await toCode(near.transaction(({ rows }) => rows.put('b', { n: 3 })))).toBe('TIMEOUT')
    const helper = () => near.read(({ rows }) => rows.get('a'), { nested: false, timeoutMs: 100 })
    expect(await near.read(() => toCode(helper()), LOCAL)).toBe('TIMEOUT')
    await cluster.admin.heal()
  })

  test("a local read sees the client's own writes after failover to another member", async () => {
    const { cluster, leader, follower, open } = await startThree(connect)
    let member = leader
    const db = open({
      ...leader.client,
      txn: (txn, options) => member.client.txn(txn, options),
      range: (keys, options) => member.client.range(keys, options),
    })
    await db.ready()
    await cluster.admin.partition([follower])
    await db.transaction(({ rows }) => rows.put('a', { n: 1 }))
    member = follower
    const read = db.read(({ rows }) => rows.get('a'), { ...LOCAL, timeoutMs: 60_000 })
    await cluster.admin.heal()
    expect(await read).toEqual({ n: 1 })
  })
})

test('a transaction on a lagging member never returns stale results', async () => {
  const { world, cluster, far } = await startThree()
  const link = new VirtualLink(world, cluster, 1)
  link.hasLocalMember = true
  const db = database(link.client, { prefix: 'db/', tables })
  await db.ready()
  const seen = new Set<number>()
  for (const n of range(30)) {
    await db.read(({ rows }) => rows.get('a'))
    await far.transaction(({ rows }) => rows.put('a', { n }))
    const result = db.transaction(async ({ rows }) => {
      const row = await rows.get('a')
      if (row?.n !== n) seen.add(n % 3)
      if (n % 3 === 1) rows.put('b', { n: row?.n ?? -1 })
      if (n % 3 === 2) throw new Error(`${row?.n}`)
      return row?.n
    })
    expect(await result.catch((error: Error) => Number(error.message))).toBe(n)
  }
  expect(seen.size).toBe(3)
})

test('a transaction on a lagging member uses the latest catalog', async () => {
  const { world, cluster, leader } = await startThree()
  const link = new VirtualLink(world, cluster, 1)
  link.hasLocalMember = true
  for (const prefix of range(3).map((n) => `other${n}/`)) {
    const db = database(link.client, { prefix, tables: { rows: table() } })
    await db.transaction(({ rows }) => rows.put('a', { until: -1 }))
    await db.read(({ rows }) => rows.get('a'))
    const on = [{ path: ['until'], time: true }]
    const indexes = [{ table: 'rows', name: '_expiry', on, unique: false, ready: false }]
    await leader.client.put(`${prefix}.catalog`, JSON.stringify({ format: 2, indexes }))
    expect(await db.transaction(({ rows }) => rows.get('a'))).toBeUndefined()
  }
})

test('does not report an outage after the database is closed', async () => {
  const { open, clock, reported } = await startBench()
  const db = open(tables)
  db.link.hasLocalMember = true
  await db.ready()
  db.link.reach = 'silent'
  const read = toCode(db.read(({ rows }) => rows.get('a')))
  await clock.sleep(100)
  await db.close({ timeoutMs: 0 })
  reported.length = 0
  await clock.sleep(5_000)
  expect([await read, reported]).toEqual(['CLOSED', []])
})

describe('with an embedded member', () => {
  const server = useServer()

  test('a tight read loop yields to the event loop', async () => {
    const db = server.open(tables)
    await db.transaction(({ rows }) => rows.put('a', { n: 1 }))
    let reads = 0
    const beforeTurn = new Promise((resolve) => setImmediate(() => resolve(reads)))
    for (; reads < 1_000; reads++) await db.read(({ rows }) => rows.get('a'), LOCAL)
    expect(await beforeTurn).toBeLessThan(500)
  })

  test("a read error includes the caller's stack trace", async () => {
    const db = server.open(tables)
    await db.ready()
    const lookUp = async () => void (await db.read(() => new Promise(() => {}), { timeoutMs: 1 }))
    await expect(lookUp()).rejects.toHaveProperty('stack', expect.stringMatching(/lookUp/))
  })

  test('rejects an unknown consistency level', async () => {
    const read = server.open(tables).read(() => 0, { consistency: 'stale' as never })
    await expect(read).rejects.toThrow(/consistency must be linearizable or local, not stale/)
  })
})
