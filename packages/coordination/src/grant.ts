/** The argument passed to a lock or leadership callback. */
import type { Condition } from '@coracle/etcd-client'
import { brandClass } from '@coracle/etcd-client/internal'

export interface Grant<Held = Condition> {
  /**
   * The fencing token, which increases with each new lock holder. Include it in every write to an
   * external system. That system must reject tokens lower than the highest it has seen.
   */
  readonly token: number
  /** A `txn` condition that is true if and only if the lock is still held. */
  readonly held: Held
  /**
   * Aborts when the lock is lost or released. The abort can arrive late: while this process is
   * paused, another process may acquire the lock. To protect data, guard writes with `token` or
   * `held`.
   */
  readonly signal: AbortSignal
  /** The holder's lock key. Deleting the key revokes the lock. */
  readonly key: string
}

/** A callback that runs while the lock is held. The lock is released when the callback settles. */
export type Holder<Result, Held = Condition> = (grant: Grant<Held>) => Result | PromiseLike<Result>

/** Thrown if the lock may have been lost while the callback was running. */
export class LockLostError extends Error {
  static {
    brandClass(this, 'LockLostError')
  }

  override readonly name = 'LockLostError'
  readonly code = 'LOCK_LOST'
}
