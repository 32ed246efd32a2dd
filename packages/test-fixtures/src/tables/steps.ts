/**
 * Describes a test transaction as a list of steps, so that the same transaction can run against
 * both the database and the reference model.
 */

export interface Row {
  readonly balance: number
  readonly log: readonly number[]
  readonly color: string
  /** A column with a unique index, for testing unique constraint violations. */
  readonly badge: number | null
}

export type Step =
  | { readonly type: 'get' | 'delete'; readonly key: number }
  | { readonly type: 'put'; readonly key: number; readonly row: Row }
  | { readonly type: 'append'; readonly key: number; readonly item: number }
  | { readonly type: 'transfer'; readonly key: number; readonly to: number }
  | {
      readonly type: 'list'
      readonly from: number
      readonly limit: number
      readonly reverse: boolean
    }
  /**
   * Range queries with `from` as the lower bound. `count` scans the primary key. `count-items` and
   * `by-item` scan the multi-valued index on the `Row.log` array.
   */
  | { readonly type: 'count' | 'count-items' | 'by-item'; readonly from: number }
  | { readonly type: 'by-color'; readonly color: string }
  | { readonly type: 'by-badge'; readonly badge: number }
  /**
   * Runs `steps` in a nested transaction. If the nested transaction fails, the outer transaction
   * continues.
   */
  | { readonly type: 'nested'; readonly steps: readonly Step[] }
  /**
   * Runs one nested transaction per key, concurrently. Each transaction decrements the balance of
   * one row.
   */
  | { readonly type: 'side-by-side'; readonly keys: readonly number[] }
  | { readonly type: 'pause' | 'throw' }

/**
 * Number of distinct row keys. The database detects conflicts differently for small and large range
 * reads, and 24 keys are enough to test both cases.
 */
const KEYS = 24
/** Page size for `by-item` queries. */
export const PAGE_ITEMS = 5
const COLORS = ['red', 'green', 'blue']

export function newRow(balance: number, color = 'red', badge: number | null = null): Row {
  return { balance, log: [], color, badge }
}

export const FILL: readonly Step[] = Array.from({ length: KEYS }, (_, key) => ({
  type: 'put',
  key,
  row: newRow(100),
}))

/**
 * A transaction that reads all rows and queries the secondary indexes. Tests run it to detect lost
 * writes and missing index entries.
 */
export const AUDIT: readonly Step[] = [
  { type: 'list', from: 0, limit: KEYS, reverse: false },
  ...COLORS.map((color) => ({ type: 'by-color', color }) as const),
  { type: 'by-item', from: 0 },
  { type: 'count-items', from: 0 },
]

export function mayWrite(steps: readonly Step[]): boolean {
  return steps.some((step) =>
    step.type === 'nested'
      ? mayWrite(step.steps)
      : ['put', 'delete', 'append', 'transfer', 'side-by-side'].includes(step.type),
  )
}

/** Returns the keys that a step reads with `get`. */
export function keysRead(step: Step): number[] {
  if (step.type === 'transfer') return [step.key, step.to]
  return step.type === 'get' || step.type === 'append' ? [step.key] : []
}

/**
 * Returns the `[key, row]` pairs that a step writes. The second argument contains the rows that the
 * step has read. A pair with an undefined row represents a deletion.
 */
export function rowsWritten(
  step: Step,
  [a, b]: readonly (Row | undefined)[],
): [number, Row | undefined][] {
  if (step.type === 'put') return [[step.key, step.row]]
  if (step.type === 'delete') return [[step.key, undefined]]
  if (step.type === 'append' && a)
    return [[step.key, { ...a, log: [...a.log.slice(-3), step.item] }]]
  if (step.type !== 'transfer' || !a || !b) return []
  return [
    [step.key, { ...a, balance: a.balance - 1 }],
    [step.to, { ...b, balance: b.balance + 1 }],
  ]
}

/** Generates a random transaction. `below(n)` must return a random integer in [0, n). */
export function randomSteps(below: (bound: number) => number): Step[] {
  const steps = Array.from({ length: 1 + below(4) }, () => randomStep(below))
  // Concurrent nested transactions must be the last step. Their order is unspecified, so the
  // reference model could not predict the result of a read that followed them.
  if (below(12) === 0) steps.push({ type: 'side-by-side', keys: [below(3), below(3), below(KEYS)] })
  return steps
}

function randomStep(below: (bound: number) => number): Step {
  if (below(8) === 0)
    return { type: 'nested', steps: Array.from({ length: 1 + below(2) }, () => randomStep(below)) }
  // Half of the steps use one of three hot keys, to create contention.
  const key = below(below(2) === 0 ? 3 : KEYS)
  const color = COLORS[below(COLORS.length)] as string
  const row = newRow(below(1_000), color, below(3) === 0 ? below(4) : null)
  const limit = below(2) === 0 ? KEYS : 1 + below(3)
  const steps: Step[] = [
    { type: 'put', key, row },
    { type: 'put', key, row },
    { type: 'put', key, row },
    { type: 'get', key },
    { type: 'delete', key },
    { type: 'append', key, item: below(1_000) },
    { type: 'transfer', key, to: (key + 1 + below(3)) % KEYS },
    { type: 'list', from: key, limit, reverse: below(2) === 0 },
    below(2) === 0 ? { type: 'by-color', color } : { type: 'by-badge', badge: below(4) },
    below(2) === 0
      ? { type: 'count', from: key }
      : { type: below(2) === 0 ? 'count-items' : 'by-item', from: below(1_000) },
    { type: below(2) === 0 ? 'pause' : 'throw' },
  ]
  return steps[below(steps.length)] as Step
}
