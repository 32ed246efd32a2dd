/** Dependencies of a multi-transaction bulk operation. */
import type { Store } from '../commit/store.ts'
import type { Context } from '../tables/context.ts'

export interface BulkContext {
  readonly store: Store
  /** A signal that aborts when the caller cancels or the database starts closing. */
  readonly signal: AbortSignal
  /** Runs a transaction with no timeout. Rejects immediately if the signal is aborted. */
  readonly transact: <Result>(run: (context: Context) => Promise<Result>) => Promise<Result>
}
