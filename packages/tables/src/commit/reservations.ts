/**
 * Fairness for slow bodies, which would lose to quick ones for ever. One that has lost reserves what it has
 * read, and transactions that write there wait until it has ended. Commits are validated all the same:
 * safety never rests on a reservation.
 *
 * A reservation first holds in this process, where it costs no request. If the body loses again, the
 * winner was probably another process, and the reservation is published.
 */
import { busy } from '../base/errors.ts'
import { type Deferred, deferred } from '../base/waiting.ts'
import { Admission } from './admission.ts'
import type { Attempt } from './attempt.ts'
import type { Call } from './call.ts'
import { Publication, PublishedReservations } from './publication.ts'
import type { Snapshot } from './snapshot.ts'
import type { Store } from './store.ts'

/** How often a call looks whether a published reservation has ended, and how long the others get to see one. */
const POLL_MS = 20
const TOO_LATE = 'more slow transactions wait for the same rows than can commit within timeoutMs'

interface Reservation {
  readonly place: number
  readonly ended: Deferred<void>
  /** The attempt that has lost. */
  lost: Attempt
  /** Whether the body has run since its reads were reserved. */
  hasRun: boolean
  publication: Publication | null
}

export class Reservations {
  readonly #store: Store
  readonly #published = new PublishedReservations()
  readonly #slow = new WeakSet<Attempt>()
  readonly #own = new Map<Call, Reservation>()
  /**
   * A call waits only for reservations with an earlier place, so none deadlocks. It gets its place when it
   * first reserves or waits, or a series of slow bodies would keep a quick one waiting for ever.
   */
  readonly #places = new WeakMap<Call, number>()
  /** Slow bodies on one row go one at a time, so their line can be overloaded while the backlog is empty. */
  readonly #admission: Admission
  #nextPlace = 0

  constructor(store: Store) {
    this.#store = store
    this.#admission = new Admission(store.clock)
  }

  noteSlow(attempt: Attempt): void {
    this.#slow.add(attempt)
  }

  isSlow(attempt: Attempt): boolean {
    return this.#slow.has(attempt)
  }

  /** What the call must wait for before its latest attempt may commit; null if nothing. */
  findWait(call: Call, snapshot: Snapshot): Promise<void> | null {
    if (this.#own.size + snapshot.reservations.length === 0) return null
    const keys = [...(call.attempt?.writes.keys() ?? [])]
    const publication = this.#own.get(call)?.publication
    // A published reservation has its place among those of all processes, and no other.
    const ahead = publication ? [] : this.#listAhead(call, keys)
    if (ahead.length > 0) {
      if (!this.#admission.admits(ahead.length + 1, call)) return Promise.reject(busy(TOO_LATE))
      this.#lineUp(call)
      // It waits for the last, so that the end of each wakes only its successor.
      return ahead.reduce((a, b) => (a.place > b.place ? a : b)).ended.promise
    }
    const before = publication?.revision ?? Infinity
    return this.#published.cover(snapshot, keys, before) ? this.#pause() : null
  }

  /** What the call has read has changed. Returns what it must wait for before it runs again; null if nothing. */
  noteLoss(call: Call, snapshot: Snapshot): Promise<void> | null {
    const lost = call.attempt
    if (lost === null || !this.#slow.has(lost)) return null
    const own = this.#own.get(call) ?? this.#reserve(call, lost)
    own.lost = lost
    const wait = this.findWait(call, snapshot)
    if (wait !== null) return wait
    own.hasRun = !own.hasRun
    if (own.hasRun) return null
    own.publication?.end()
    own.publication = new Publication(this.#store, lost)
    return own.publication.isVisible.then(() => this.#pause())
  }

  /** Ends the reservation of the call, if it has one. */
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

  /** The earlier reservations that have one of the keys. */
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
