/**
 * The transactions of a process that wait for a round, and fairness between them.
 *
 * A slow body would lose to quick ones for ever. So once it has lost, it reserves what it has read, and
 * transactions that write there are parked until it has ended. All others go on. Reserving and
 * parked calls stand in one line, or a series of slow bodies would park a quick one for ever.
 */
import type { Attempt } from './attempt.ts'
import type { Call } from './call.ts'

export class Backlog {
  readonly #fresh: Call[] = []
  /** These have been in a round already, and come first. */
  #returned: Call[] = []
  #parked: Call[] = []
  /** The attempt that lost. It parks only calls with a later place, so none deadlocks. */
  readonly #reservations = new Map<Call, Attempt>()
  #places = 0

  get isEmpty(): boolean {
    return this.#fresh.length + this.#returned.length === 0
  }

  add(call: Call): void {
    this.#fresh.push(call)
  }

  putBack(call: Call): void {
    this.#returned.push(call)
  }

  take(count: number): Call[] {
    const taken: Call[] = []
    for (const calls of [this.#returned, this.#fresh])
      while (taken.length < count && calls.length > 0)
        for (const call of calls.splice(0, count - taken.length))
          if (!call.isSettled && !this.maybePark(call)) taken.push(call)
    return taken
  }

  reserve(call: Call, lost: Attempt): void {
    this.#lineUp(call)
    this.#reservations.set(call, lost)
  }

  /** Parks the call if its latest attempt writes what another has reserved. */
  maybePark(call: Call): boolean {
    if (call.isPublished) return false
    for (const [holder, reserved] of this.#reservations) {
      if (holder.place >= call.place) continue
      for (const key of call.attempt?.writes.keys() ?? []) {
        if (!reserved.dependsOn(key)) continue
        this.#lineUp(call)
        this.#parked.push(call)
        return true
      }
    }
    return false
  }

  /** Ends the reservation of a call that has settled, and tells whether it had one. */
  release(call: Call): boolean {
    if (!this.#reservations.delete(call)) return false
    this.#returned = [...this.#parked, ...this.#returned]
    this.#parked = []
    return true
  }

  #lineUp(call: Call): void {
    call.place = Math.min(call.place, this.#places++)
  }
}
