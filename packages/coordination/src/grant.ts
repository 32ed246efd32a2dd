/** What the holder of a lock is given. */
import { type Condition, recognizeCopies } from '@coracle/etcd-client'

export interface Grant {
  /**
   * The fencing token: greater than that of every earlier holder of the name. Send it with each write
   * to another system, which must refuse a token below the highest it has seen.
   */
  readonly token: number
  /** A condition for `txn` that is true exactly as long as the lock is held. */
  readonly held: Condition
  /**
   * Aborts when the lock is lost or released. In a process that was paused, another may hold the lock
   * before that: only `token` and `held` protect data.
   */
  readonly signal: AbortSignal
  /** The key that stands for this holder. Deleting it takes the lock away. */
  readonly key: string
}

/** Runs while the lock is held. The lock is released when it settles. */
export type Holder<Result> = (grant: Grant) => Result | PromiseLike<Result>

/** The callback has run, but the lock was not certainly held until its end. */
export class LockLostError extends Error {
  static {
    recognizeCopies(this, 'LockLostError')
  }

  override readonly name = 'LockLostError'
  readonly code = 'LOCK_LOST'
}
