/** A process that is offered more than it can commit goes on committing, and refuses the rest early. */
import { expect, test } from 'vitest'
import { type Database, queue, table, type TransactionOptions } from '../src/index.ts'
import { range, toCode } from './support.ts'
import { type Bench, startBench } from './virtual.ts'

const TABLES = { rows: table<number, number>(), jobs: queue<number>() }
/** Five orders fit into a commit, and a round takes about 45 ms. */
const SMALL = { delayMs: 10, limits: { maxTxnOps: 16 }, timeoutMs: 1_000 }
const CAPACITY = 5 / 0.045

let keys = 0

function order(
  db: Database<typeof TABLES>,
  options?: TransactionOptions,
  work?: () => Promise<void>,
) {
  return db.transaction(async ({ rows }) => {
    await work?.()
    for (const _ of range(3)) rows.put(keys++, 1)
  }, options)
}

/** Offers ten times the capacity. Returns the outcomes of two seconds, after two for settling. */
async function overload({ clock }: Bench, call: () => Promise<unknown>, capacity = CAPACITY) {
  const outcomes: Promise<{ code: string; ms: number }>[] = []
  for (const end = clock.now + 4_000; clock.now < end; await clock.sleep(100 / capacity)) {
    const began = clock.now
    const outcome = toCode(call()).then((code) => ({ code, ms: clock.now - began }))
    if (began > end - 2_000) outcomes.push(outcome)
  }
  const all = await Promise.all(outcomes)
  const withCode = (code: string) => all.filter((each) => each.code === code)
  return { all, withCode, share: withCode('resolved').length / 2 / capacity }
}

test('at ten times its capacity, a process commits as much as it can, and refuses the rest at once', async () => {
  const bench = await startBench()
  const db = bench.open(TABLES, SMALL)
  const { all, withCode, share } = await overload(bench, () => order(db))
  expect(share).toBeGreaterThan(0.9)
  expect(new Set(all.map(({ code }) => code))).toEqual(new Set(['resolved', 'BUSY']))
  expect(withCode('BUSY').filter(({ ms }) => ms > 100).length).toBeLessThan(all.length / 100)
  expect(await toCode(order(db))).toBe('resolved')
})

test('the same holds if its bodies are slow', async () => {
  const bench = await startBench()
  const db = bench.open(TABLES, SMALL)
  const { withCode, share } = await overload(bench, () =>
    order(db, {}, () => bench.clock.sleep(300)),
  )
  expect([share > 0.8, withCode('OUTCOME_UNKNOWN')]).toEqual([true, []])
})

test('the same holds if its slow bodies all change one row, and other rows are not refused', async () => {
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

test('the same holds if its callers give up by a signal, whose deadline it cannot know', async () => {
  const bench = await startBench()
  const db = bench.open(TABLES, { ...SMALL, timeoutMs: 30_000 })
  const { share } = await overload(bench, () => {
    const stop = new AbortController()
    bench.clock.after(500, () => stop.abort())
    return order(db, { signal: stop.signal })
  })
  expect(share).toBeGreaterThan(0.8)
})

test('a burst that can end in time is not refused, and of one that cannot, the rest is refused early', async () => {
  const { open, clock } = await startBench()
  const db = open(TABLES, { ...SMALL, timeoutMs: 4_000 })
  await order(db)
  await Promise.all(range(2.5 * CAPACITY).map(() => order(db)))
  const began = clock.now
  const calls = range(10 * CAPACITY).map(() => toCode(order(db)))
  expect([await calls.at(-1), clock.now - began < 1_000]).toEqual(['BUSY', true])
  expect(new Set(await Promise.all(calls))).toEqual(new Set(['resolved', 'BUSY']))
})

test('a job is finished under overload, and uses up no attempts', async () => {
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

test('a call whose time runs out during its commit learns the outcome, and is written exactly if it resolves', async () => {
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
