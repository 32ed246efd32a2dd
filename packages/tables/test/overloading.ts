/** A process of a small capacity, and more orders than it can commit. */
import { type Database, queue, table, type TransactionOptions } from '../src/index.ts'
import { range, toCode } from './support.ts'
import type { Bench } from './virtual.ts'

export const TABLES = { rows: table<number, number>(), jobs: queue<number>() }
/** Five orders fit into a commit, and a round takes about 45 ms. */
export const SMALL = { delayMs: 10, limits: { maxTxnOps: 16 }, timeoutMs: 1_000 }
export const CAPACITY = 5 / 0.045

let keys = 0

export function order(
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
export async function overload(
  { clock }: Bench,
  call: () => Promise<unknown>,
  capacity = CAPACITY,
) {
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
