/** What a call that makes many transactions needs of its database. */
import type { Store } from '../commit/store.ts'
import type { Context } from '../tables/context.ts'

export interface Walker {
  readonly store: Store
  /** Aborts when the caller gives up, or the database begins to close. */
  readonly signal: AbortSignal
  /** Runs a transaction without a time limit. Rejects at once if the signal has aborted. */
  readonly transact: <Result>(run: (context: Context) => Promise<Result>) => Promise<Result>
}
