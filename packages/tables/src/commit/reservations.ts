/**
 * Prevents fast transactions from starving slow transactions. After a conflict, a slow transaction
 * reserves its read set, and conflicting writers wait for it to finish. Reservations are advisory:
 * every commit is still validated.
 *
 * A reservation starts out local to the process, which needs no request. A second conflict probably
 * involves another process, so the reservation is then published.
 */
import { busy } from '../base/errors.ts'
import { type Deferred, deferred } from '../base/waiting.ts'
import { AdmissionControl } from './admission.ts'
import type { Attempt } from './attempt.ts'
import type { Call } from './call.ts'
import { PublishedReservation, PublishedReservations } from './published-reservations.ts'
import type { Snapshot } from './snapshot.ts'
import type { Store } from './store.ts'

/**
 * How often to poll other processes' reservations (advisory locks on key ranges). Also how long to
 * wait after publishing a reservation.
 */
const POLL_MS = 20
const TOO_LATE = 'more slow transactions wait for the same rows than can commit within timeoutMs'

interface Reservation {
  readonly place: number
  readonly ended: Deferred<void>
  /** The attempt that conflicted. */
  lost: Attempt
  /** Whether the callback has been retried since the keys it read were reserved. */
  hasRun: boolean
  publication: PublishedReservation | null
}

export class Reservations {
  readonly #store: Store
  readonly #published = new PublishedReservations()
  readonly #slow = new WeakSet<Attempt>()
  readonly #own = new Map<Call, Reservation>()
  /**
   * Queue positions. Calls wait only for earlier reservations, which prevents deadlock. Blocked
   * writers also get a position, so that a stream of slow transactions cannot starve them.
   */
  readonly #places = new WeakMap<Call, number>()
  /**
   * Separate admission control, because slow transactions can pile up on one row while the main
   * backlog is empty.
   */
  readonly #admission: AdmissionControl
  #nextPlace = 0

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

  /**
   * If a slow transaction has reserved keys that this call writes, returns a promise to await
   * before committing. Otherwise returns null.
   */
  findWait(call: Call, snapshot: Snapshot): Promise<void> | null {
    if (this.#own.size + snapshot.reservations.length === 0) return null
    const keys = [...(call.attempt?.writes.keys() ?? [])]
    const publication = this.#own.get(call)?.publication
    // A reservation stored in the cluster is ordered by its revision, so the in-process queue does
    // not apply.
    const ahead = publication ? [] : this.#listAhead(call, keys)
    if (ahead.length > 0) {
      if (!this.#admission.admits(ahead.length + 1, call)) return Promise.reject(busy(TOO_LATE))
      this.#lineUp(call)
      // Wait only for the immediate predecessor, to avoid a thundering herd.
      return ahead.reduce((a, b) => (a.place > b.place ? a : b)).ended.promise
    }
    const before = publication?.revision ?? Infinity
    return this.#published.cover(snapshot, keys, before) ? this.#pause() : null
  }

  /**
   * Records a conflict. Returns a promise to await before retrying, or null to retry immediately.
   */
  recordConflict(call: Call, snapshot: Snapshot): Promise<void> | null {
    const lost = call.attempt
    if (lost === null || !this.#slow.has(lost)) return null
    const own = this.#own.get(call) ?? this.#reserve(call, lost)
    own.lost = lost
    const wait = this.findWait(call, snapshot)
    if (wait !== null) return wait
    own.hasRun = !own.hasRun
    if (own.hasRun) return null
    own.publication?.end()
    own.publication = new PublishedReservation(this.#store, lost)
    return own.publication.isVisible.then(() => this.#pause())
  }

  /** Releases the call's reservation, if any. */
  release(call: Call, { isServed }: { readonly isServed: boolean }): void {
    const own = this.#own.get(call)
    if (own === undefined) return
    this.#own.delete(call)
    own.publication?.end()
    own.ended.resolve()
    if (isServed) this.#admission.noteServed()
    if (this.#own.size === 0) this.#admission.forget()
    else this.#admission.noteSaturated()
  }

  #reserve(call: Call, lost: Attempt): Reservation {
    const own = {
      place: this.#lineUp(call),
      ended: deferred(),
      lost,
      hasRun: false,
      publication: null,
    }
    this.#own.set(call, own)
    return own
  }

  /** Lists the earlier reservations that cover any of the keys. */
  #listAhead(call: Call, keys: readonly string[]): Reservation[] {
    const place = this.#places.get(call) ?? Infinity
    return [...this.#own.values()].filter(
      (other) => other.place < place && keys.some((key) => other.lost.dependsOn(key)),
    )
  }

  #lineUp(call: Call): number {
    const place = this.#places.get(call) ?? this.#nextPlace++
    this.#places.set(call, place)
    return place
  }

  #pause(): Promise<void> {
    return this.#store.clock.sleep(POLL_MS, this.#store.closed)
  }
}
