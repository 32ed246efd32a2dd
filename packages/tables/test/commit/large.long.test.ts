import { startServer } from '@coracle/etcd-api'
import * as fc from 'fast-check'
import { expect, test, vi } from 'vitest'
import { PublishedReservations } from '../../src/commit/published-reservations.ts'
import * as keys from '../../src/format/keys.ts'
import { database, table } from '../../src/index.ts'
import { range, toCode } from '../support/server.ts'
import { startBench } from '../support/virtual.ts'

const tables = { rows: table({ indexes: { byCode: { on: ['code'], unique: true } } }) }

test.for(['', 'app/'])(
  "uses the server's transaction size limit (namespace: %s)",
  async (namespace) => {
    await using server = await startServer({ limits: { maxTxnOps: 4_000 } })
    await using db = database(server.connect(namespace ? { namespace } : {}), {
      prefix: 'db/',
      tables,
    })
    const fill = (count: number, shift: number): Promise<void> =>
      db.transaction(({ rows }) =>
        range(count).forEach((at) => rows.put(`r${at + 1_000}`, { code: at + shift })),
      )
    await fill(1_200, 0)
    await fill(1_200, 600)
    await expect(fill(2_000, 5_000)).rejects.toThrow('maxTxnOps is 4000')
    const found = await db.read(({ rows }) => rows.byCode.list())
    expect(found).toEqual(
      range(1_200).map((at) => ({ key: `r${at + 1_000}`, value: { code: at + 600 } })),
    )
  },
)

test("uses the server's request size limit by default", async () => {
  await using server = await startServer({ limits: { maxRequestBytes: 3 << 20 } })
  const put = async (limits: { maxRequestBytes?: number }): Promise<string> => {
    await using db = database(server.client, { prefix: 'db/', tables, limits })
    return await toCode(db.transaction(({ rows }) => rows.put('a', 'x'.repeat(2 << 20))))
  }
  expect([await put({}), await put({ maxRequestBytes: 1 << 20 })]).toEqual([
    'resolved',
    'TOO_LARGE',
  ])
})

test("fetches the server's limits once it becomes reachable after startup", async () => {
  const { open, clock } = await startBench()
  const db = open({ rows: table<number>() })
  db.link.reach = 'refused'
  const fill = toCode(db.transaction(({ rows }) => range(500).forEach((n) => rows.put(`${n}`, n))))
  await clock.sleep(300)
  db.link.reach = 'open'
  expect(await fill).toBe('resolved')
})

test('checking a large transaction against advisory locks does not take quadratic time', () => {
  const ranges = range(1_000).map((n) => ({ from: `k${n}`, to: `k${n}\0` }))
  const value = JSON.stringify(ranges)
  const snapshot = { reservations: [{ value, hasLease: true, createRevision: 1 }] } as never
  const cover = (written: string[]) =>
    new PublishedReservations().cover(snapshot, written, Infinity)
  const others = range(1_000).map((n) => `k${n}!`)
  using comparisons = vi.spyOn(keys, 'compareKeys')
  using searches = vi.spyOn(keys, 'contains')
  expect(cover(others)).toBe(false)
  expect(comparisons.mock.calls.length + searches.mock.calls.length).toBeLessThan(50_000)
  for (const key of ['k0', 'k500', 'k999']) expect(cover([...others, key])).toBe(true)
})

test('a query succeeds even if cluster members have different request limits', async () => {
  await using large = await startServer({ limits: { maxTxnOps: 4_000 } })
  await using small = await startServer()
  await using db = database(
    { ...small.client, raw: large.client.raw, txn: (...all) => small.client.txn(...all) },
    { prefix: 'db/', tables },
  )
  await db.ready()
  const found = db.read(({ rows }) => Promise.all(range(200).map((n) => rows.get(`${n}`))))
  expect(await toCode(found)).toBe('resolved')
})

test('interleaved index lookups and puts do not take quadratic time', async () => {
  await using server = await startServer({ limits: { maxTxnOps: 4_000 } })
  await using db = database(server.connect(), { prefix: 'db/', tables })
  await db.ready()
  using parse = vi.spyOn(JSON, 'parse')
  await db.transaction(async ({ rows }) => {
    for (const at of range(400)) {
      rows.put('progress', { code: -at })
      if (!(await rows.byCode.get(1 + (at % 300)))) rows.put(`r${at}`, { code: 1 + (at % 300) })
    }
  })
  expect(parse.mock.calls.length).toBeLessThan(4_000)
  expect(await db.read(({ rows }) => rows.byCode.count())).toBe(301)
})

test('index reads reflect any sequence of uncommitted writes', async () => {
  await using server = await startServer()
  await using db = database(server.connect(), { prefix: 'db/', tables })
  const write = fc.record({ key: fc.constantFrom('a', 'b', 'c', 'd'), code: fc.option(fc.nat(5)) })
  await db.transaction(({ rows }) =>
    ['a', 'b', 'c'].forEach((key, code) => rows.put(key, { code })),
  )
  const run = (steps: readonly (readonly { key: string; code: number | null }[])[]) =>
    db.transaction(async ({ rows }) => {
      for (const writes of steps) {
        for (const { key, code } of writes)
          if (code === null) rows.delete(key)
          else rows.put(key, { code })
        const found = await rows.byCode.list()
        expect(found.toSorted((a, b) => a.key.localeCompare(b.key))).toEqual(await rows.list())
        expect(await rows.byCode.count()).toBe(found.length)
      }
      throw new Error('nothing is kept')
    })
  await fc.assert(
    fc.asyncProperty(fc.array(fc.array(write, { maxLength: 2 })), async (steps) => {
      await expect(run(steps)).rejects.toThrow('nothing is kept')
    }),
  )
})
