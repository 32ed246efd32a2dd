/**
 * An in-memory reference model that runs transactions one at a time. Tests check that the real
 * database returns the same results as the model.
 */
import { keysRead, PAGE_ITEMS, type Row, rowsWritten, type Step } from './steps.ts'

export type Rows = ReadonlyMap<number, Row>
/**
 * The result of a test transaction: a list of the values read by each step, or `duplicate` if the
 * transaction violated the unique constraint.
 */
export type Output = readonly unknown[] | 'duplicate'

interface State {
  readonly rows: Rows
  /** The keys that the transaction has written so far, in order. */
  readonly written: readonly number[]
}

export function runOnModel(before: Rows, steps: readonly Step[]): { rows: Rows; output: Output } {
  const start = { rows: before, written: [] }
  const lax = run({ committed: before, isStrict: false }, start, steps)
  // Mirror how the database reports a unique constraint violation. The first attempt defers the
  // uniqueness check until commit. If that check fails, the transaction is retried with a check
  // after each nested transaction. The error is then thrown from the nested transaction that wrote
  // the duplicate.
  const { state, output } =
    lax.output === 'duplicate' ? run({ committed: before, isStrict: true }, start, steps) : lax
  return { rows: state.rows, output }
}

/**
 * Runs a transaction on the model. The transaction is rolled back if a step throws or the unique
 * constraint is violated.
 */
function run(
  options: { readonly committed: Rows; readonly isStrict: boolean; readonly isNested?: boolean },
  start: State,
  steps: readonly Step[],
): { state: State; output: Output } {
  let rows = new Map(start.rows)
  let written = [...start.written]
  const output: unknown[] = []
  const sorted = (): { key: number; value: Row }[] =>
    [...rows].sort(([a], [b]) => a - b).map(([key, value]) => ({ key, value }))
  const write = (key: number, row: Row | undefined): void => {
    if (row) rows.set(key, row)
    else rows.delete(key)
    written.push(key)
  }
  for (const step of steps) {
    if (step.type === 'throw') return { state: start, output }
    if (step.type === 'list') {
      const all = sorted().filter(({ key }) => key >= step.from)
      output.push((step.reverse ? all.reverse() : all).slice(0, step.limit))
    } else if (step.type === 'count') {
      output.push([...rows.keys()].filter((key) => key >= step.from).length)
    } else if (step.type === 'count-items' || step.type === 'by-item') {
      const found = sorted()
        .flatMap((row) => Array.from(new Set(row.value.log), (item) => ({ item, row })))
        .filter(({ item }) => item >= step.from)
        .sort((a, b) => a.item - b.item)
        .map(({ row }) => row)
      output.push(step.type === 'by-item' ? found.slice(0, PAGE_ITEMS) : found.length)
    } else if (step.type === 'by-color') {
      output.push(sorted().filter(({ value }) => value.color === step.color))
    } else if (step.type === 'by-badge') {
      // The unique constraint on `badge` is deferred until commit, so several rows can match during
      // a transaction. Prefer a committed match, and otherwise the earliest written row.
      const rank = (key: number): number =>
        options.committed.get(key)?.badge === step.badge ? -1 : written.indexOf(key)
      const holders = sorted().filter(({ value }) => value.badge === step.badge)
      output.push(holders.sort((a, b) => rank(a.key) - rank(b.key))[0] ?? null)
    } else if (step.type === 'nested') {
      const nested = run({ ...options, isNested: true }, { rows, written }, step.steps)
      ;[rows, written] = [new Map(nested.state.rows), [...nested.state.written]]
      output.push(nested.output)
    } else if (step.type === 'side-by-side') {
      for (const key of step.keys) {
        const row = rows.get(key)
        if (row) write(key, { ...row, balance: row.balance - 1 })
      }
    } else {
      const read = keysRead(step).map((key) => rows.get(key))
      output.push(read.map((row) => row ?? null))
      for (const [key, row] of rowsWritten(step, read)) write(key, row)
    }
  }
  const isDuplicate = (key: number): boolean => {
    const badge = rows.get(key)?.badge ?? null
    return badge !== null && [...rows].some(([other, row]) => other !== key && row.badge === badge)
  }
  if (
    (options.isStrict || !options.isNested) &&
    written.slice(start.written.length).some(isDuplicate)
  )
    return { state: start, output: 'duplicate' }
  return { state: { rows, written }, output }
}
