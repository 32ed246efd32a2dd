import { pretendFull } from '@coracle/test-fixtures/tables'
import { LONG } from '@coracle/tooling-vitest/long'
import { expect, test } from 'vitest'
import { table, typed } from '../../src/index.ts'
import { range, toCode } from '../support/server.ts'
import { type Bench, startBench } from '../support/virtual.ts'

const schema = typed<{ user?: string; token?: string; until?: number | string | null }>()
const indexes = { byUser: { on: ['user'] }, byToken: { on: ['token'], unique: true } } as const
const TABLES = { sessions: table({ schema, indexes, expiresAt: 'until' }) }
/**
 * The same table without `expiresAt`. A process that uses this definition still hides expired rows,
 * but does not delete them.
 */
const EARLIER = { sessions: table({ schema, indexes }) }

async function listKeys({ cluster }: Bench, prefix = 'db/sessions'): Promise<string[]> {
  const { pairs } = await cluster.admin.client.range({ prefix })
  return pairs.map(({ keyText }) => keyText.slice('db/'.length))
}

async function openWithoutSweeper(bench: Bench) {
  const declaring = bench.open(TABLES)
  await declaring.ready()
  await declaring.close()
  return bench.open(EARLIER)
}

test('reads skip expired rows that have not been deleted yet', async () => {
  const bench = await startBench()
  const db = await openWithoutSweeper(bench)
  await db.transaction(({ sessions }) => {
    for (const at of range(20)) sessions.put(`a${at}`, { user: 'u', token: `${at}`, until: 5_000 })
    sessions.put('b', { user: 'u', until: '1970-01-01T01:00:05+01:00' })
    sessions.put('c', { user: 'u', until: '1970-01-01T00:00:09.000Z' })
    sessions.put('d', { user: 'u', until: null })
  })
  const read = () =>
    db.read(async ({ sessions }) => [
      (await sessions.get('a0'))?.token,
      (await sessions.byToken.get('1'))?.key,
      (await sessions.list({ limit: 2 })).map(({ key }) => key).join(),
      (await sessions.byUser.page('u', { limit: 1 })).rows[0]?.key,
      await sessions.count(),
    ])
  expect(await read()).toEqual(['0', 'a1', 'a0,a1', 'a0', 23])
  await bench.clock.sleep(5_000)
  expect(await read()).toEqual([undefined, undefined, 'c,d', 'c', 2])
})

test('a new row can reuse the unique value of an expired row', async () => {
  const bench = await startBench()
  const db = await openWithoutSweeper(bench)
  await db.transaction(({ sessions }) => sessions.put('a', { user: 'u', token: 't', until: 5_000 }))
  const take = () =>
    db.transaction(async ({ sessions }) => {
      sessions.put('b', { token: 't' })
      return (await sessions.byToken.get('t'))?.key
    })
  expect(await toCode(take())).toBe('UNIQUE_VIOLATION')
  await bench.clock.sleep(5_000)
  expect(await take()).toBe('b')
  expect(await listKeys(bench)).toEqual(['sessions.byToken/t', 'sessions/b'])
})

test('builds a unique index even if an expired row has a duplicate value', async () => {
  const bench = await startBench()
  await bench.open({ sessions: table({ schema }) }).transaction(({ sessions }) => {
    for (const key of 'abc') sessions.put(key, { token: 't', until: key === 'b' ? null : -1 })
  })
  await bench.open(TABLES).ready()
  expect(await listKeys(bench)).toEqual(['sessions.byToken/t', 'sessions/b'])
})

test('a live query updates when a row expires', LONG, async () => {
  const bench = await startBench()
  const db = await openWithoutSweeper(bench)
  await db.transaction(({ sessions }) => sessions.put('a', { until: 100_000 }))
  const results: unknown[] = []
  const follow = async () => {
    for await (const row of db.watch(({ sessions }) => sessions.get('a'))) results.push(row)
  }
  const following = follow()
  await bench.clock.sleep(90_000)
  expect(results).toHaveLength(1)
  await bench.clock.sleep(10_000)
  expect(results).toEqual([{ until: 100_000 }, undefined])
  await Promise.all([db.close(), following])
})

test("a transaction cannot extend a row's expiry if the row expires before the commit", async () => {
  const bench = await startBench()
  const db = await openWithoutSweeper(bench)
  await db.transaction(({ sessions }) => sessions.put('a', { until: 5_000 }))
  await db.transaction(async ({ sessions }) => {
    if ((await sessions.get('a')) === undefined) return
    await bench.clock.sleep(6_000)
    sessions.put('a', { until: 60_000 })
  })
  expect(await db.read(({ sessions }) => sessions.get('a'))).toBeUndefined()
})

test('another process takes over expired row cleanup after a crash', LONG, async () => {
  const bench = await startBench()
  const [first, second] = [bench.open(TABLES), bench.open(TABLES, { delayMs: 10 })]
  for (const batch of range(10))
    await first.transaction(({ sessions }) => {
      for (const at of range(20)) sessions.put(`${batch}.${at}`, { user: 'u', until: 5_000 })
    })
  await first.transaction(({ sessions }) => sessions.put('late', { until: 10_000 }))
  await bench.cluster.admin.client.put('db/sessions._expiry/#a1 gone', '"late"')
  await bench.clock.sleep(7_000)
  expect(await listKeys(bench)).toEqual(['sessions._expiry/#e10000 late', 'sessions/late'])
  // Check that only one process has committed transactions. Each process that commits creates a
  // session key.
  expect(await listKeys(bench, 'db/.sessions/')).toHaveLength(1)
  first.link.isAlive = false
  await bench.clock.sleep(15_000)
  expect([await listKeys(bench), bench.reported]).toEqual([[], []])
  await second.close()
  expect(await listKeys(bench, 'db/.locks/')).toEqual([])
})

test('background deletion of expired rows stops without an error when the client closes', async () => {
  const bench = await startBench()
  const db = bench.open(TABLES)
  await bench.clock.sleep(1_500)
  await db.link.client.close()
  await bench.clock.sleep(12_000)
  expect(bench.reported).toEqual([])
})

test('deletes expired rows even if the database is full at startup', LONG, async () => {
  const bench = await startBench()
  const earlier = await openWithoutSweeper(bench)
  for (const batch of range(4))
    await earlier.transaction(({ sessions }) => {
      for (const at of range(30)) sessions.put(`${batch}.${at}`, { user: 'u', until: 2_000 })
    })
  await using _ = await pretendFull(bench.cluster.admin.client)
  bench.open(TABLES)
  await bench.clock.sleep(4_000)
  expect([await listKeys(bench), bench.reported]).toEqual([[], []])
})

test('expired rows stay hidden after another process drops the expiry index', async () => {
  const bench = await startBench()
  const db = bench.open(TABLES)
  await db.transaction(({ sessions }) => sessions.put('a', { until: 5_000 }))
  await bench.open(EARLIER).dropIndex('sessions._expiry')
  await bench.clock.sleep(7_000)
  expect(await db.read(({ sessions }) => sessions.get('a'))).toBeUndefined()
  expect(await bench.open(EARLIER).read(({ sessions }) => sessions.get('a'))).toBeDefined()
})

test('rejects invalid expiry times and a changed expiresAt field', async () => {
  const bench = await startBench()
  const db = bench.open(TABLES)
  for (const until of ['tomorrow', '2030-01-01T12:00:00', '2030-13-01T12:00:00Z'])
    await expect(db.transaction(({ sessions }) => sessions.put('a', { until }))).rejects.toThrow(
      'sessions["a"].until must be',
    )
  const other = bench.open({ sessions: table({ schema, expiresAt: 'token' }) })
  await expect(other.ready()).rejects.toThrow('drop the index sessions._expiry')
  // @ts-expect-error The row has no such field.
  table({ schema, expiresAt: 'untill' })
})

test('count() agrees with list(), including the expired rows of the transaction itself', async () => {
  const bench = await startBench()
  const db = await openWithoutSweeper(bench)
  await db.transaction(({ sessions }) => {
    for (const at of range(12))
      sessions.put(`${at}`, { user: `u${at % 2}`, token: `t${at}`, until: at % 3 ? null : 10 })
  })
  await bench.clock.sleep(100)
  await db.transaction(async ({ sessions }) => {
    const { byUser, byToken } = sessions
    const count = () =>
      Promise.all([
        sessions.count(),
        sessions.count({ to: '4' }),
        byUser.count('u0'),
        byToken.count(),
      ])
    const list = () =>
      Promise.all([sessions.list(), sessions.list({ to: '4' }), byUser.list('u0'), byToken.list()])
    expect(await count()).toEqual([8, 4, 4, 8])
    sessions.put('0', { user: 'u0', token: 't0' })
    sessions.put('2', { user: 'u0', token: 't2', until: 20 })
    sessions.put('new', { user: 'u0', token: 't6' })
    sessions.put('old', { user: 'u0', token: 't1', until: 20 })
    sessions.delete('3')
    expect(await count()).toEqual((await list()).map(({ length }) => length))
  })
})

test('count() reads no live rows, and its commit needs no comparison per expired row', async () => {
  const bench = await startBench()
  await (await openWithoutSweeper(bench)).close()
  const db = bench.open(EARLIER, { limits: { maxTxnOps: 20 } })
  for (const at of range(30))
    await db.transaction(({ sessions }) => sessions.put(`${at}`, { user: 'a', until: -1 }))
  await bench.cluster.admin.client.put('db/sessions/live', 'parsing this row would fail')
  const counts = await db.transaction(async ({ sessions }) => {
    sessions.put('own', { user: 'a' })
    return [await sessions.count(), await sessions.byUser.count('a')]
  })
  expect(counts).toEqual([2, 1])
})

test('a transaction is retried if an expired row that it did not count changes', async () => {
  const bench = await startBench()
  const [db, other] = [await openWithoutSweeper(bench), bench.open(EARLIER)]
  const assign = (live: string, expired: string) =>
    other.transaction(({ sessions }) => {
      sessions.put('live', { user: live })
      sessions.put('expired', { user: expired, until: -1 })
    })
  await assign('a', 'b')
  const counting = db.transaction(async ({ sessions }) => {
    const count = await sessions.byUser.count('a')
    await bench.clock.sleep(200)
    sessions.put('result', {})
    return count
  })
  await bench.clock.sleep(50)
  await assign('b', 'a')
  expect(await counting).toBe(0)
})
