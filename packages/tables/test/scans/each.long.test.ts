import { pretendFull } from '@coracle/test-fixtures/tables'
import { expect, expectTypeOf, test } from 'vitest'
import { table, type TransactionTables, typed } from '../../src/index.ts'
import { range, toCode } from '../support/server.ts'
import { type Bench, startBench } from '../support/virtual.ts'

const ROWS = table({
  key: typed<[string, number]>(),
  schema: typed<{ tenant: string; visits: number }>(),
  indexes: { byTenant: { on: ['tenant'] } },
})
const TABLES = { rows: ROWS }
type Tables = TransactionTables<typeof TABLES>
type Row = { key: [string, number]; value: { tenant: string; visits: number } }

const visit = ({ rows }: Tables, { key, value }: Row): void =>
  rows.put(key, { ...value, visits: value.visits + 1 })
const remove = ({ rows }: Tables, { key }: Row): void => rows.delete(key)

async function fill(bench: Bench, tenant: string, count: number) {
  const db = bench.open(TABLES)
  for (let first = 0; first < count; first += 50)
    await db.transaction(({ rows }) => {
      for (const id of range(count).slice(first, first + 50))
        rows.put([tenant, id], { tenant, visits: 0 })
    })
  return db
}

/** Returns the distinct values of the rows' `visits` counters. */
async function readVisits(bench: Bench): Promise<number[]> {
  const all = await bench.open(TABLES).read(({ rows }) => rows.list())
  return [...new Set(all.map(({ value }) => value.visits))]
}

const countCommits = async ({ cluster }: Bench) => (await cluster.readHistory()).length

test('each() deletes all rows with a key prefix in batches', async () => {
  const bench = await startBench()
  await fill(bench, 'b', 3)
  for (const count of [300, 2]) {
    const db = await fill(bench, 'a', count)
    const before = await countCommits(bench)
    expect(await db.each('rows', { prefix: ['a'], name: 'delete a' }, remove)).toBe(count)
    expect((await countCommits(bench)) - before).toBeLessThan(15)
    expect(await db.read(({ rows }) => rows.byTenant.count())).toBe(3)
  }
})

test('an each() callback sees the writes made for earlier rows', async () => {
  const bench = await startBench()
  const db = await fill(bench, 'a', 30)
  await fill(bench, 'b', 3)
  const visited = await db.each('rows.byTenant', { prefix: 'a' }, ({ rows }, { key, value }) => {
    expectTypeOf(key).toEqualTypeOf<[string, number]>()
    rows.delete(['a', key[1] + 1])
    if (key[1] < 28) rows.put(['a', key[1] + 2], { ...value, visits: value.visits + 1 })
  })
  expect([visited, await readVisits(bench)]).toEqual([15, range(15)])
})

test('another process resumes a crashed migration without processing any row twice', async () => {
  const bench = await startBench()
  const first = await fill(bench, 'a', 300)
  const migrate = (db = bench.open(TABLES)) => db.each('rows', { name: 'm', once: true }, visit)
  migrate(first).catch(() => {})
  while ((await readVisits(bench)).length < 2);
  first.link.isAlive = false
  const [a, b] = (await Promise.all([migrate(), migrate()])).sort((x, y) => y - x)
  expect([a > 0 && a < 300, b, await migrate()]).toEqual([true, 0, 0])
  expect(await readVisits(bench)).toEqual([1])
})

test('each() processes every row exactly once even if it loses its lock', async () => {
  const bench = await startBench()
  const db = await fill(bench, 'a', 300)
  const options = { name: 'm', once: true }
  const first = db.each('rows', options, visit)
  while ((await readVisits(bench)).length < 2);
  await bench.cluster.admin.client.delete({ prefix: 'db/.locks/' })
  const second = await bench.open(TABLES).each('rows', options, visit)
  expect([(await first) + second, await readVisits(bench)]).toEqual([300, [1]])
})

test('each() resumes from its checkpoint after an error or shutdown', async () => {
  const bench = await startBench()
  const db = await fill(bench, 'a', 100)
  const options = { name: 'm', once: false }
  const failing = db.each('rows', options, (tables, row) => {
    if (row.key[1] === 10) throw new Error('a bad row')
    visit(tables, row)
  })
  await expect(failing).rejects.toThrow('a bad row')
  await expect(db.each('rows', { ...options, prefix: ['b'] }, visit)).rejects.toThrow(
    'another name',
  )
  const closing = db.each('rows', options, (tables, row) => {
    visit(tables, row)
    db.close().catch(() => {})
  })
  expect(await toCode(closing)).toBe('CLOSED')
  expect(await bench.open(TABLES).each('rows', options, visit)).toBe(94)
  expect(await readVisits(bench)).toEqual([1])
})

test('each() reduces its batch size when batches are slow or conflict', async () => {
  const bench = await startBench()
  const db = await fill(bench, 'a', 100)
  const before = await countCommits(bench)
  await db.each('rows', {}, (tables, row) => (visit(tables, row), bench.clock.sleep(10)))
  expect((await countCommits(bench)) - before).toBeGreaterThan(18)

  // Before each commit, update the batch's fourth row from another process. Only batches of up to
  // three rows can then commit.
  const other = bench.open(TABLES)
  let keys: number[] = []
  const overtake = async () => {
    const id = keys[3]
    keys = []
    if (id !== undefined)
      await other.transaction(async ({ rows }) => {
        const value = await rows.get(['a', id])
        if (value) visit({ rows }, { key: ['a', id], value })
      })
    db.link.beforeCommit = overtake
  }
  db.link.beforeCommit = overtake
  expect(
    await db.each('rows', {}, (tables, row) => (keys.push(row.key[1]), remove(tables, row))),
  ).toBe(100)
})

test('each() can delete rows when the storage quota is exceeded', async () => {
  const bench = await startBench()
  await fill(bench, 'b', 20)
  const db = await fill(bench, 'a', 200)
  await using _ = await pretendFull(bench.cluster.admin.client)
  await expect(db.each('rows', { name: 'm', once: true }, visit)).rejects.toThrow('space exceeded')
  expect(await db.each('rows', { prefix: ['a'], name: 'delete a' }, remove)).toBe(200)
  await db.transaction(async ({ rows }) => rows.delete(['b', (await rows.count()) - 1]))
  await expect(db.each('rows', { name: 'm', once: true }, remove)).rejects.toThrow('space exceeded')
  expect(await readVisits(bench)).toEqual([])
})

test('each() rejects invalid arguments before writing anything', async () => {
  const bench = await startBench()
  const db = await fill(bench, 'a', 1)
  const calls = {
    'rows.byNothing is not': db.each('rows.byNothing' as never, {}, remove),
    'prefix is undefined': db.each('rows', { prefix: undefined as never }, remove),
    'not undefined': db.each('rows.byTenant', { prefix: [undefined as never] }, remove),
    'name must be': db.each('rows', { once: true }, remove),
    'needs once': db.each('rows', { name: 'm' }, visit),
    'cannot be nested': db.transaction(() => db.each('rows', {}, remove)),
  }
  await Promise.all(
    Object.entries(calls).map(([message, call]) => expect(call).rejects.toThrow(message)),
  )
  expect(await readVisits(bench)).toEqual([0])
})

test('each() over an index skips rows that the callback moved out of the scanned range', async () => {
  const db = await fill(await startBench(), 'a', 40)
  const visited: number[] = []
  await db.each('rows.byTenant', { prefix: 'a' }, ({ rows }, { key: [tenant, id] }) => {
    visited.push(id)
    rows.put([tenant, id + 1], { tenant: 'moved', visits: 0 })
  })
  expect(visited).toEqual(range(20).map((at) => 2 * at))
})
