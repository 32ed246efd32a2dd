/**
 * A distributed lock that prevents starvation when processes compete for the same rows. With
 * optimistic retries alone, the process closest to the leader would almost always commit first. A
 * process that keeps conflicting therefore acquires this lock, and the other processes wait for it.
 * The lock is advisory: commits are still checked for conflicts.
 */
import { type Coordination, coordination, LockLostError } from '@coracle/coordination'
import { AbortScope } from '@coracle/etcd-client/internal'
import { TablesLayout } from '@coracle/etcd-protocol/internal'
import { isTransient } from '../base/errors.ts'
import { deferred } from '../base/waiting.ts'
import type { Snapshot } from './snapshot.ts'
import type { Store } from './store.ts'

/**
 * A process requests the lock when its contention score reaches this threshold. The score rises by
 * 1 on each conflict and falls by `SCORE_DECAY` on each successful commit.
 */
const SCORE_THRESHOLD = 2
const SCORE_DECAY = 0.25
/**
 * A process releases the lock after this many commits. A time limit alone would be unfair to
 * processes with high network latency.
 */
const COMMITS_PER_HOLD = 4
/** Maximum time to wait for or hold the lock. */
const MAX_LOCK_MS = 1_000
/**
 * TTL of the lock's lease, in seconds. It limits how long a crashed process can block other
 * processes.
 */
const TTL = 3
/**
 * How long a process bypasses the contention lock after finding that it has no conflicts with other
 * processes.
 */
const BYPASS_MS = 250

interface LockHold {
  readonly scope: AbortScope
  commits: number
  isContended: boolean
}

export class ContentionLock {
  readonly #store: Store
  readonly #lock: Coordination['lock']
  #hold: LockHold | null = null
  #score = 0
  #bypassUntil = 0

  constructor(store: Store) {
    this.#store = store
    // Ignore errors when releasing the lock. The lock is freed anyway when its lease expires.
    const options = { prefix: store.layout.locks, ttl: TTL, onError() {} }
    this.#lock = coordination(store.etcd, options).lock
  }

  /**
   * Returns true if another process holds the lock and this process must postpone its commit. The
   * next call to `maybeAcquire` then requests the lock.
   */
  mustYield(snapshot: Snapshot): boolean {
    if (
      !snapshot.hasLockQueue ||
      this.#hold !== null ||
      this.#store.clock.now() < this.#bypassUntil
    )
      return false
    this.#score = SCORE_THRESHOLD
    return true
  }

  /**
   * Updates the contention statistics after a commit attempt. `isContended` means that the batch
   * read rows recently written by another process.
   */
  count(isCommitted: boolean, isContended: boolean): void {
    if (this.#hold === null) {
      this.#score = Math.max(0, this.#score + (isCommitted ? -SCORE_DECAY : 1))
    } else {
      this.#hold.commits++
      this.#hold.isContended ||= isContended || !isCommitted
    }
  }

  get isHeld(): boolean {
    return this.#hold !== null
  }

  get isUsedUp(): boolean {
    return this.#hold !== null && this.#hold.commits >= COMMITS_PER_HOLD
  }

  /** Acquires the contention lock if needed, with a short timeout. Never rejects. */
  async maybeAcquire(): Promise<void> {
    if (this.#score < SCORE_THRESHOLD) return
    this.#score = 0
    if (this.#hold !== null) return
    const granted = deferred()
    using waiting = new AbortScope(this.#store.closed)
    const held = this.#lock(TablesLayout.TURN_LOCK, { signal: waiting.signal }, async () => {
      if (waiting.signal.aborted) return
      using scope = new AbortScope(this.#store.closed)
      const hold = (this.#hold = { scope, commits: 0, isContended: false })
      granted.resolve()
      await this.#store.clock.sleep(MAX_LOCK_MS, scope.signal)
      if (this.#hold === hold) this.end()
    }).catch((error: unknown) => {
      if (!waiting.signal.aborted && !isTransient(error) && !(error instanceof LockLostError))
        this.#store.report('transactions are continuing without the contention lock', error)
    })
    this.#store.tasks.add(held)
    await Promise.race([
      granted.promise,
      held,
      this.#store.clock.sleep(MAX_LOCK_MS, waiting.signal),
    ])
    if (this.#hold === null) this.#bypassUntil = this.#store.clock.now() + TTL * 1_000
  }

  end(): void {
    if (this.#hold === null) return
    this.#bypassUntil = this.#hold.isContended ? 0 : this.#store.clock.now() + BYPASS_MS
    this.#hold.scope.abort()
    this.#hold = null
  }
}
