/** Tests deleting rows with many index entries, and deleting expired rows under load. */
import { ClientError, Code } from '@coracle/etcd-client'
import { expect, test } from 'vitest'
import { database, type OpenDatabase, table } from '../../src/index.ts'
import { range, toCode } from '../support/server.ts'
import { type Bench, startBench } from '../support/virtual.ts'

const indexes = { byPerson: { on: [{ path: ['people'], each: true }] } }
const TABLES = { rooms: table({ expiresAt: 'until', indexes }) }
const limits = { maxTxnOps: 16 }
const DEFAULT_LIMITS = { maxTxnOps: 128 }

type Db = OpenDatabase<typeof TABLES>

const resize = (db: Db, people: number, until: number | null = null) =>
  toCode(db.transaction(({ rooms }) => rooms.put('large', { people: range(people), until })))
const remove = (db: Db) => toCode(db.transaction(({ rooms }) => rooms.delete('large')))
const readLag = async (db: Db) =>
  Number(/expiry_lag_seconds{.*"rooms"} (.*)/.exec(await db.metrics())?.[1])
const countKeys = async ({ cluster }: Bench, prefix = 'db/rooms') =>
  (await cluster.admin.client.range({ prefix }, { countOnly: true })).count

test('rejects a put that would make a row too large to delete', async () => {
  const db = (await startBench()).open(TABLES, { limits })
  expect([await resize(db, 12), await resize(db, 13), await remove(db)]).toEqual([
    'resolved',
    'TOO_LARGE',
    'resolved',
  ])
})

test('a row that is too large to delete can shrink', async () => {
  const { open } = await startBench()
  expect(await resize(open(TABLES), 20)).toBe('resolved')
  const db = open(TABLES, { limits })
  expect([await resize(db, 13), await remove(db)]).toEqual(['resolved', 'TOO_LARGE'])
})

test('deletes an expired row that has more index entries than maxTxnOps', async () => {
  const bench = await startBench()
  const db = bench.open(TABLES, { limits: DEFAULT_LIMITS })
  await resize(bench.open(TABLES, { limits: { maxTxnOps: 1_000 } }), 300, 2_000)
  expect(await remove(db)).toBe('TOO_LARGE')
  await bench.clock.sleep(4_000)
  expect([await countKeys(bench), await readLag(db)]).toEqual([0, 0])
})

test('skips and reports an expired row that is too large to delete', async () => {
  const bench = await startBench()
  {
    await using writer = bench.open(TABLES)
    await resize(writer, 50, 2_000)
  }
  const db = bench.open(TABLES, { limits })
  await db.transaction(({ rooms }) => rooms.put('small', { until: 3_000 }))
  await bench.clock.sleep(7_000 - bench.clock.now)
  expect([await countKeys(bench, 'db/rooms/'), Math.round(await readLag(db))]).toEqual([1, 5])
  expect(bench.reported.filter((each) => each.includes('db/rooms/large'))).toHaveLength(1)
})

test('expired row cleanup leaves no orphaned index entries if a row is updated concurrently', async () => {
  const bench = await startBench()
  const fast = bench.open(TABLES)
  await resize(fast, 1, 60_000)
  // A process that declares the expiry would delay the cleanup.
  const slow = bench.open({ rooms: table({ indexes }) })
  fast.link.beforeCommit = () => resize(slow, 2, 60_000)
  fast.link.skewMs = 60_000
  await bench.clock.sleep(3_000)
  expect([fast.link.beforeCommit, await countKeys(bench)]).toEqual([null, 0])
})

test("deleting an expired row does not remove another row's unique index entry", async () => {
  const bench = await startBench()
  await bench.open(TABLES).transaction(({ rooms }) => {
    rooms.put('a', { name: 'x' })
    rooms.put('b', { name: 'x', until: 2_000 })
  })
  const db = bench.open({ rooms: table({ indexes: { byName: { on: ['name'], unique: true } } }) })
  expect(await toCode(db.ready())).toBe('UNIQUE_VIOLATION')
  await bench.clock.sleep(4_000)
  await db.ready()
  expect(await db.read(({ rooms }) => rooms.byName.get('x'))).toMatchObject({ key: 'a' })
})

test('deletes 3,000 expired rows within a second at 20 ms round-trip latency', async () => {
  const bench = await startBench()
  const writer = bench.open(TABLES)
  for (const batch of range(75))
    await writer.transaction(({ rooms }) => {
      for (const at of range(40)) rooms.put(`${batch}.${at}`, { people: [at], until: 60_000 })
    })
  await writer.close()
  bench.open(TABLES, { delayMs: 10, limits: DEFAULT_LIMITS }).link.skewMs = 60_000
  await bench.clock.sleep(1_000)
  expect([await countKeys(bench), bench.reported]).toEqual([0, []])
})

test('uses smaller requests to delete expired rows if the server rejects large requests', async () => {
  const bench = await startBench()
  const writer = bench.open(TABLES)
  await writer.transaction(({ rooms }) =>
    range(100).forEach((at) => rooms.put(`${at}`, { until: 60_000 })),
  )
  await writer.close()
  const { link } = bench.open({})
  link.skewMs = 60_000
  const message = 'etcdserver: too many operations in txn request'
  const txn: typeof link.client.txn = (request, options) =>
    (request.success ?? []).filter((operation) => 'txn' in operation).length > 10
      ? Promise.reject(new ClientError({ code: Code.INVALID_ARGUMENT, message }))
      : link.client.txn(request, options)
  await using _ = database({ ...link.client, txn }, { prefix: 'db/', tables: TABLES })
  await bench.clock.sleep(4_000)
  expect(await countKeys(bench)).toBe(0)
})

test('requests that delete expired rows grow again after a rejection', async () => {
  const bench = await startBench()
  const writer = bench.open(TABLES)
  for (const second of range(20))
    await writer.transaction(({ rooms }) =>
      range(10).forEach((at) => rooms.put(`${second} ${at}`, { until: 60_000 + 1_000 * second })),
    )
  await writer.close()
  const { link } = bench.open({})
  link.skewMs = 60_000 - bench.clock.now
  const message = 'etcdserver: request is too large'
  const sizes: number[] = []
  const txn: typeof link.client.txn = (request, options) => {
    const size = (request.success ?? []).filter((operation) => 'txn' in operation).length
    return size > 0 && sizes.push(size) === 1
      ? Promise.reject(new ClientError({ code: Code.INVALID_ARGUMENT, message }))
      : link.client.txn(request, options)
  }
  await using _ = database({ ...link.client, txn }, { prefix: 'db/', tables: TABLES })
  await bench.clock.sleep(22_000)
  expect(Math.max(...sizes.slice(1))).toBeGreaterThan(sizes[0]!)
})
