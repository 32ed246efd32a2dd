/** Load generator for overload tests. */
import {
  type OpenDatabase,
  queue,
  type QueueDefinition,
  table,
  type TableDefinition,
  type TransactionOptions,
} from '../../src/index.ts'
import { range, toCode } from './server.ts'
import type { Bench } from './virtual.ts'

interface Outcome {
  readonly code: string
  readonly ms: number
}

export const TABLES: {
  readonly rows: TableDefinition<{ key: number; row: number; input: number; indexes: {} }>
  readonly jobs: QueueDefinition<number>
} = { rows: table<number, number>(), jobs: queue<number>() }
/** OpenDatabase options that limit throughput to five `order` transactions per 45 ms. */
export const SMALL = { delayMs: 10, limits: { maxTxnOps: 16 }, timeoutMs: 1_000 }
export const CAPACITY: number = 5 / 0.045

let keys = 0

export function order(
  db: OpenDatabase<typeof TABLES>,
  options?: TransactionOptions,
  work?: () => Promise<void>,
): Promise<void> {
  return db.transaction(async ({ rows }) => {
    await work?.()
    for (const _ of range(3)) rows.put(keys++, 1)
  }, options)
}

/**
 * Generates load at ten times the database's capacity. Warms up for two seconds, then returns the
 * outcomes of the next two seconds.
 */
export async function overload(
  { clock }: Bench,
  call: () => Promise<unknown>,
  capacity: number = CAPACITY,
): Promise<{ all: Outcome[]; withCode: (code: string) => Outcome[]; share: number }> {
  const outcomes: Promise<Outcome>[] = []
  for (const end = clock.now + 4_000; clock.now < end; await clock.sleep(100 / capacity)) {
    const began = clock.now
    const outcome = toCode(call()).then((code) => ({ code, ms: clock.now - began }))
    if (began > end - 2_000) outcomes.push(outcome)
  }
  const all = await Promise.all(outcomes)
  const withCode = (code: string) => all.filter((each) => each.code === code)
  return { all, withCode, share: withCode('resolved').length / 2 / capacity }
}
