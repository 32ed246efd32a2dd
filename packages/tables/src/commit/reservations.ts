/**
 * Prevents fast transactions from starving slow transactions. After a conflict, a slow transaction
 * takes a reservation, which is an advisory lock on the keys it read. Transactions that write those
 * keys wait until the slow transaction finishes. Commits are still checked for conflicts.
 *
 * At first, the reservation is kept in memory and affects only this process. If the transaction
 * conflicts again, the reservation is stored in the cluster so that other processes respect it too.
 *
 * The holder's callback may itself be waiting for a blocked writer, for example through a shared
 * rate limiter. A reservation is therefore suspended when its callback runs much longer than before.
 */
import { busy } from '../base/errors.ts'
import { type Deferred, deferred } from '../base/waiting.ts'
import { AdmissionControl } from './admission.ts'
import type { Attempt, Outcome } from './attempt.ts'
import type { Call } from './call.ts'
import { PublishedReservation, PublishedReservations } from './published-reservations.ts'
import type { Snapshot } from './snapshot.ts'
import type { Store } from './store.ts'

/**
 * Polling interval while waiting for another process to release an advisory lock. Also the delay
 * before a transaction retries after storing its own lock.
 */
const POLL_MS = 20
/**
 * A callback that holds a reservation is overdue after this multiple of its previous duration, plus
 * the margin. A fixed limit would starve every transaction that takes longer.
 */
const OVERDUE_FACTOR = 2
const OVERDUE_MARGIN_MS = 1_000
/**
 * How long writers ignore this process's reservations after a callback becomes overdue. Otherwise
 * the writers in a shared queue would block that queue again for each reservation in turn.
 */
const BYPASS_MS = 5_000
/**
 * A callback is steady if it takes at most this multiple of its previous duration while holding a
 * reservation. It is then unlikely to be waiting for a blocked writer, and is exempt from the bypass.
 */
const STEADY_FACTOR = 1.5
const TOO_LATE = 'more slow transactions wait for the same rows than can commit within timeoutMs'

interface Reservation {
  readonly position: number
  /** Resolves when the calls that wait for this reservation should try again. */
  released: Deferred<void>
  /**
   * The transaction attempt that failed with a conflict. Its read set defines which keys are
   * locked.
   */
  conflicted: Attempt
  /** Whether the transaction has been retried since it took this reservation. */
  hasRun: boolean
  /** Whether the callback is running and has exceeded its time limit. */
  isOverdue: boolean
  /** Whether the callback's latest run under this reservation was within `STEADY_FACTOR`. */
  isSteady: boolean
  stopTimer: () => void
  publication: PublishedReservation | null
}

export class Reservations {
  readonly #store: Store
  readonly #published = new PublishedReservations()
  readonly #slow = new WeakSet<Attempt>()
  /** The duration of each call's latest callback execution. */
  readonly #runMs = new WeakMap<Call, number>()
  readonly #own = new Map<Call, Reservation>()
  /**
   * Each call's position in the wait queue. To prevent deadlock, a call waits only for calls ahead
   * of it. Fast transactions also join the queue when blocked, so that slow transactions cannot
   * starve them.
   */
  readonly #positions = new WeakMap<Call, number>()
  /**
   * Admission control for calls waiting on a locked row. The scheduler cannot detect this kind of
   * overload, because these calls are not in its queue.
   */
  readonly #admission: AdmissionControl
  #nextPosition = 0
  #bypassUntil = 0

  constructor(store: Store) {
    this.#store = store
    this.#admission = new AdmissionControl(store.clock)
  }

  noteSlow(attempt: Attempt): void {
    this.#slow.add(attempt)
  }

  isSlow(attempt: Attempt): boolean {
    return this.#slow.has(attempt)
  }

  /** Runs the call's callback, and suspends the call's reservation while the callback is overdue. */
  async timeRun(call: Call, run: () => Promise<Outcome>): Promise<Outcome> {
    const { clock } = this.#store
    const began = clock.now()
    const own = this.#own.get(call)
    const previousMs = this.#runMs.get(call) ?? 0
    const limitMs = OVERDUE_FACTOR * previousMs + OVERDUE_MARGIN_MS
    if (own) own.stopTimer = clock.after(limitMs, () => this.#suspend(own))
    const outcome = await run()
    const tookMs = clock.now() - began
    this.#runMs.set(call, tookMs)
    if (own) {
      own.stopTimer()
      own.isOverdue = false
      own.isSteady = tookMs <= STEADY_FACTOR * previousMs
    }
    return outcome
  }

  /**
   * Checks whether a slow transaction has locked any key that this call writes. Returns a promise
   * to await before trying again, or null if the call can commit now.
   */
  findWait(call: Call, snapshot: Snapshot): Promise<void> | null {
    if (this.#own.size + snapshot.reservations.length === 0) return null
    const keys = [...(call.attempt?.writes.keys() ?? [])]
    if (this.#mayBypass(call, keys)) return null
    // The calls queued behind an overdue callback cannot make progress either, so skip them too.
    for (const other of this.#own.values()) if (other.isOverdue && covers(other, keys)) return null
    const publication = this.#own.get(call)?.publication
    // Skip the in-process wait queue if this call's advisory lock is stored in the cluster. Stored
    // locks are granted in revision order instead.
    const ahead = publication ? [] : this.#listAhead(call, keys)
    if (ahead.length > 0) {
      if (!this.#admission.admits(ahead.length + 1, call)) return Promise.reject(busy(TOO_LATE))
      this.#enqueue(call)
      // Wait only for the previous transaction in the queue, to avoid a thundering herd.
      return ahead.reduce((a, b) => (a.position > b.position ? a : b)).released.promise
    }
    const before = publication?.revisionIn(snapshot) ?? Infinity
    return this.#published.cover(snapshot, keys, before) ? this.#pause() : null
  }

  /**
   * Records a conflict. Returns a promise to await before retrying, or null to retry immediately.
   */
  recordConflict(call: Call, snapshot: Snapshot): Promise<void> | null {
    const conflicted = call.attempt
    if (conflicted === null || !this.#slow.has(conflicted)) return null
    const own = this.#own.get(call) ?? this.#reserve(call, conflicted)
    own.conflicted = conflicted
    const wait = this.findWait(call, snapshot)
    if (wait !== null) return wait
    own.hasRun = !own.hasRun
    if (own.hasRun) return null
    own.publication?.end()
    own.publication = new PublishedReservation(this.#store, conflicted)
    return own.publication.isVisible.then(() => this.#pause())
  }

  /** Releases the call's advisory lock, if it has one. */
  release(call: Call, { isServed }: { readonly isServed: boolean }): void {
    const own = this.#own.get(call)
    if (own === undefined) return
    this.#own.delete(call)
    own.stopTimer()
    own.publication?.end()
    own.released.resolve()
    if (isServed) this.#admission.noteServed()
    if (this.#own.size === 0) this.#admission.forget()
    else this.#admission.noteSaturated()
  }

  /** Whether a recently overdue callback lets this call ignore the reservations on the keys. */
  #mayBypass(call: Call, keys: readonly string[]): boolean {
    if (this.#own.has(call) || this.#store.clock.now() >= this.#bypassUntil) return false
    const covering = [...this.#own.values()].filter((other) => covers(other, keys))
    return covering.length > 0 && !covering.some(({ isSteady }) => isSteady)
  }

  #suspend(own: Reservation): void {
    own.isOverdue = true
    this.#bypassUntil = this.#store.clock.now() + BYPASS_MS
    own.publication?.end()
    own.publication = null
    // Each call waits only for its predecessor, so wake all queues.
    for (const other of this.#own.values()) {
      other.released.resolve()
      other.released = deferred()
    }
  }

  #reserve(call: Call, conflicted: Attempt): Reservation {
    const own = {
      position: this.#enqueue(call),
      released: deferred(),
      conflicted,
      hasRun: false,
      isOverdue: false,
      isSteady: false,
      stopTimer() {},
      publication: null,
    }
    this.#own.set(call, own)
    return own
  }

  /**
   * Returns the reservations that are ahead of this call in the queue and include any of the keys.
   */
  #listAhead(call: Call, keys: readonly string[]): Reservation[] {
    const position = this.#positions.get(call) ?? Infinity
    return [...this.#own.values()].filter(
      (other) => other.position < position && covers(other, keys),
    )
  }

  #enqueue(call: Call): number {
    const position = this.#positions.get(call) ?? this.#nextPosition++
    this.#positions.set(call, position)
    return position
  }

  #pause(): Promise<void> {
    return this.#store.clock.sleep(POLL_MS, this.#store.closed)
  }
}

function covers({ conflicted }: Reservation, keys: readonly string[]): boolean {
  return keys.some((key) => conflicted.dependsOn(key))
}
