/**
 * Provides fairness between processes under contention. With plain retries, the process closest to
 * the leader wins almost every conflict. A process with repeated conflicts therefore requests a
 * lock, and other processes queue behind it. The lock is advisory: every commit is still validated.
 */
import { type Coordination, coordination, LockLostError } from '@coracle/coordination'
import { TablesLayout } from '@coracle/etcd-protocol'
import { isTransient } from '../base/errors.ts'
import { deferred, Scope } from '../base/waiting.ts'
import type { Snapshot } from './snapshot.ts'
import type { Store } from './store.ts'

/**
 * The contention score at which the lock is requested. Each conflict adds 1 to the score, and each
 * successful commit subtracts RELIEF.
 */
const MAX_PRESSURE = 2
const RELIEF = 0.25
/**
 * Commits per lock acquisition. Counting commits instead of time gives high-latency processes an
 * equal share.
 */
const COMMITS_PER_HOLD = 4
/** Maximum time to wait for or hold the lock. */
const MAX_LOCK_MS = 1_000
/** Lease TTL in seconds. Limits how long a crashed process stays in the queue. */
const TTL = 3
/** How long to skip locking if there was no contention the last time the lock was held. */
const BYPASS_MS = 250

interface LockHold {
  readonly scope: Scope
  commits: number
  isContended: boolean
}

export class ContentionLock {
  readonly #store: Store
  readonly #lock: Coordination['lock']
  #hold: LockHold | null = null
  #pressure = 0
  #bypassUntil = 0

  constructor(store: Store) {
    this.#store = store
    // Ignore release errors. The lease will expire, which delays other processes only once.
    const options = { prefix: store.layout.locks, ttl: TTL, onError() {} }
    this.#lock = coordination(store.etcd, options).lock
  }

  /**
   * Whether this process must queue for the lock before committing. If so, schedules a lock
   * request.
   */
  mustYield(snapshot: Snapshot): boolean {
    if (
      !snapshot.hasLockQueue ||
      this.#hold !== null ||
      this.#store.clock.now() < this.#bypassUntil
    )
      return false
    this.#pressure = MAX_PRESSURE
    return true
  }

  /**
   * Records whether a commit succeeded. `isContended` is true if the batch read data that another
   * process changed since this process last committed.
   */
  count(isCommitted: boolean, isContended: boolean): void {
    if (this.#hold === null) {
      this.#pressure = Math.max(0, this.#pressure + (isCommitted ? -RELIEF : 1))
    } else {
      this.#hold.commits++
      this.#hold.isContended ||= isContended || !isCommitted
    }
  }

  get isUsedUp(): boolean {
    return this.#hold !== null && this.#hold.commits >= COMMITS_PER_HOLD
  }

  /** Acquires the lock if needed, with a short timeout. Never rejects. */
  async maybeAcquire(): Promise<void> {
    if (this.#pressure < MAX_PRESSURE) return
    this.#pressure = 0
    if (this.#hold !== null) return
    const granted = deferred()
    using waiting = new Scope(this.#store.closed)
    const held = this.#lock(TablesLayout.TURN_LOCK, { signal: waiting.signal }, async () => {
      if (waiting.signal.aborted) return
      using scope = new Scope(this.#store.closed)
      const turn = (this.#hold = { scope, commits: 0, isContended: false })
      granted.resolve()
      await this.#store.clock.sleep(MAX_LOCK_MS, scope.signal)
      if (this.#hold === turn) this.end()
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
