/** Tests that throughput does not collapse when the load is ten times the capacity. */
import { expect, test } from 'vitest'
import { order, overload, SMALL, TABLES } from '../support/overloading.ts'
import { range, toCode } from '../support/server.ts'
import { startBench } from '../support/virtual.ts'

test('sustains throughput under overload with slow callbacks', async () => {
  const bench = await startBench()
  const db = bench.open(TABLES, SMALL)
  const { withCode, share } = await overload(bench, () =>
    order(db, {}, () => bench.clock.sleep(300)),
  )
  expect([share > 0.8, withCode('OUTCOME_UNKNOWN')]).toEqual([true, []])
})

test('sustains throughput under overload when transactions contend for one row', async () => {
  const bench = await startBench()
  const db = bench.open(TABLES, { timeoutMs: 1_000 })
  const increment = (key: number) =>
    db.transaction(async ({ rows }) => {
      const count = (await rows.get(key)) ?? 0
      await bench.clock.sleep(20)
      rows.put(key, count + 1)
    })
  const began = bench.clock.now
  await Promise.all(range(20).map(() => increment(0)))
  const capacity = 20_000 / (bench.clock.now - began)
  const bystander = bench.clock.sleep(3_000).then(() => toCode(increment(1)))
  const { share } = await overload(bench, () => increment(0), capacity)
  expect([share > 0.8, await bystander]).toEqual([true, 'resolved'])
})

test('sustains throughput under overload when callers abort their requests', async () => {
  const bench = await startBench()
  const db = bench.open(TABLES, { ...SMALL, timeoutMs: 30_000 })
  const { share } = await overload(bench, () => {
    const stop = new AbortController()
    bench.clock.after(500, () => stop.abort())
    return order(db, { signal: stop.signal })
  })
  expect(share).toBeGreaterThan(0.8)
})
