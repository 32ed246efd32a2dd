/**
 * Runs generated test transactions against a real database. It declares the types that it needs,
 * because importing `@coracle/tables`, whose tests use this package, would create a cycle.
 */
import type { Output } from './model.ts'
import { keysRead, mayWrite, PAGE_ITEMS, type Row, rowsWritten, type Step } from './steps.ts'

/** The indexes that the `rows` table must have. */
export const ROW_INDEXES = {
  byColor: { on: ['color'] },
  byBadge: { on: ['badge'], unique: true },
  byItem: { on: [{ path: ['log'], each: true }] },
} as const

interface Tables {
  readonly rows: {
    get(key: number): Promise<Row | undefined>
    put(key: number, row: Row): void
    delete(key: number): void
    list(range: object): Promise<unknown>
    count(range: object): Promise<number>
    readonly byColor: { list(color: Row['color']): Promise<unknown> }
    readonly byBadge: { get(badge: NonNullable<Row['badge']>): Promise<unknown> }
    readonly byItem: {
      page(prefix: [], range: object): Promise<{ readonly rows: unknown }>
      count(prefix: [], range: object): Promise<number>
    }
  }
}

export interface StepContext {
  readonly db: {
    transaction<Result>(body: (tables: Tables) => Promise<Result>, options: object): Promise<Result>
    read<Result>(body: (tables: object) => Promise<Result>, options: object): Promise<Result>
  }
  /**
   * Called when the transaction reaches a `pause` step. The transaction continues when the promise
   * resolves.
   */
  readonly pause: () => Promise<void>
  /**
   * The consistency level for nested `db.read` calls. It must match that of an outer read.
   */
  readonly consistency?: 'local' | 'linearizable'
}

class StepError extends Error {
  output: readonly unknown[] = []
}

export async function runSteps(
  tx: Tables,
  steps: readonly Step[],
  context: StepContext,
): Promise<Output> {
  const { rows } = tx
  const output: unknown[] = []
  for (const step of steps) {
    if (step.type === 'throw') throw Object.assign(new StepError(), { output })
    if (step.type === 'pause') await context.pause()
    if (step.type === 'list') {
      const { from, limit, reverse } = step
      output.push(await rows.list({ from, limit, reverse }))
    } else if (step.type === 'by-item') {
      output.push((await rows.byItem.page([], { from: step.from, limit: PAGE_ITEMS })).rows)
    } else if (step.type === 'count') output.push(await rows.count({ from: step.from }))
    else if (step.type === 'count-items')
      output.push(await rows.byItem.count([], { from: step.from }))
    else if (step.type === 'by-color') output.push(await rows.byColor.list(step.color))
    else if (step.type === 'by-badge') output.push((await rows.byBadge.get(step.badge)) ?? null)
    else if (step.type === 'nested') output.push(await runNested(step.steps, context, tx))
    else if (step.type === 'side-by-side')
      await Promise.all(step.keys.map((key) => debit(key, context, tx)))
    else {
      const read = await Promise.all(keysRead(step).map((key) => rows.get(key)))
      output.push(read.map((row) => row ?? null))
      for (const [key, row] of rowsWritten(step, read))
        if (row) rows.put(key, row)
        else rows.delete(key)
    }
  }
  return output
}

/**
 * Converts an error from a `throw` step or a unique constraint violation to an `Output`, for
 * comparison with the reference model. Rethrows all other errors.
 */
export function toOutput(error: unknown): Output {
  if (error instanceof StepError) return error.output
  if (error instanceof Error && 'code' in error && error.code === 'UNIQUE_VIOLATION')
    return 'duplicate'
  throw error
}

function runNested(steps: readonly Step[], context: StepContext, within: object): Promise<Output> {
  const body = (tables: object): Promise<Output> => runSteps(tables as Tables, steps, context)
  const { db, consistency = 'linearizable' } = context
  return (
    mayWrite(steps) ? db.transaction(body, { within }) : db.read(body, { within, consistency })
  ).catch(toOutput)
}

function debit(key: number, { db }: StepContext, within: object): Promise<void> {
  return db.transaction(
    async ({ rows }) => {
      const row = await rows.get(key)
      if (row) rows.put(key, { ...row, balance: row.balance - 1 })
    },
    { within },
  )
}
