/** An overloaded process must keep committing and shed excess load early. */
import { expect, test } from 'vitest'
import { CAPACITY, order, overload, SMALL, TABLES } from '../support/overloading.ts'
import { range, toCode } from '../support/server.ts'
import { startBench } from '../support/virtual.ts'

test('sustains throughput under overload by rejecting excess transactions', async () => {
  const bench = await startBench()
  const db = bench.open(TABLES, SMALL)
  const { all, withCode, share } = await overload(bench, () => order(db))
  expect(share).toBeGreaterThan(0.9)
  expect(new Set(all.map(({ code }) => code))).toEqual(new Set(['resolved', 'BUSY']))
  expect(withCode('BUSY').filter(({ ms }) => ms > 100).length).toBeLessThan(all.length / 100)
  expect(await toCode(order(db))).toBe('resolved')
})

test('sheds load only if a burst cannot complete within the timeout', async () => {
  const { open, clock } = await startBench()
  const db = open(TABLES, { ...SMALL, timeoutMs: 4_000 })
  await order(db)
  await Promise.all(range(2.5 * CAPACITY).map(() => order(db)))
  const began = clock.now
  const calls = range(10 * CAPACITY).map(() => toCode(order(db)))
  expect([await calls.at(-1), clock.now - began < 1_000]).toEqual(['BUSY', true])
  expect(new Set(await Promise.all(calls))).toEqual(new Set(['resolved', 'BUSY']))
})

test('finish() bypasses admission control under overload', async () => {
  const bench = await startBench()
  const db = bench.open(TABLES, SMALL)
  await db.transaction(({ jobs }) => jobs.add(1, { delayMs: 2_000 }))
  let outcome: string | undefined
  const working = db.work(
    'jobs',
    async (_, { finish }) => (outcome ??= await toCode(finish(() => {}))),
  )
  await overload(bench, () => order(db))
  expect(outcome).toBe('resolved')
  await Promise.all([db.close(), working])
})

test('a transaction that times out still waits for its in-flight commit', async () => {
  const { open } = await startBench()
  const db = open(TABLES, SMALL)
  await order(db)
  const codes: string[] = []
  for (const step of range(12))
    codes.push(
      await toCode(
        db.transaction(({ rows }) => rows.put(-1 - step, 1), { timeoutMs: 1 + 4 * step }),
      ),
    )
  expect(new Set(codes)).toEqual(new Set(['TIMEOUT', 'resolved']))
  const written = await db.read(({ rows }) => rows.list({ to: 0 }))
  expect(written).toHaveLength(codes.filter((code) => code === 'resolved').length)
})

test('limits the number of retries when transactions contend for one row', async () => {
  const { open } = await startBench()
  const db = open(TABLES, { delayMs: 10 })
  let runs = 0
  const increment = () =>
    db.transaction(async ({ rows }) => {
      // Read an uncached key so that each attempt needs a round trip.
      const [count = 0] = await Promise.all([rows.get(0), rows.get(++runs)])
      rows.put(0, count + 1)
    })
  await Promise.all(range(24).map(increment))
  expect(runs).toBeLessThan(5 * 24)
})

test.each([0.8, 0.95])(
  'admits a burst of transactions that can finish within the timeout (burst duration / timeout: %d)',
  async (share) => {
    const { open, clock } = await startBench()
    const db = open(TABLES, SMALL)
    const burst = (timeoutMs: number) =>
      Promise.all(range(400).map(() => toCode(order(db, { timeoutMs }))))
    await order(db)
    const began = clock.now
    await burst(Infinity)
    const codes = await burst(Math.ceil((clock.now - began) / share))
    expect(new Set(codes)).toEqual(new Set(['resolved']))
  },
)
