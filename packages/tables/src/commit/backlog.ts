/** The queue of transactions waiting to run and commit. */
import type { Call } from './call.ts'

export class Backlog {
  #fresh: Call[] = []
  /** Calls that were dequeued but could not commit, and are waiting for a retry. */
  readonly #returned: Call[] = []
  #prefersNewest = false

  get isEmpty(): boolean {
    return this.#fresh.length + this.#returned.length === 0
  }

  add(call: Call): void {
    this.#fresh.push(call)
  }

  putBack(call: Call): void {
    this.#returned.push(call)
  }

  /**
   * Dequeues the newest calls first in the next round. Aborts suggest that callers are timing out,
   * so the oldest calls are likely to be aborted too.
   */
  noteAbort(): void {
    this.#prefersNewest = true
  }

  /** Dequeues up to `count` calls, dropping any that fail `isWanted`. */
  take(count: number, isWanted: (call: Call) => boolean): Call[] {
    const taken: Call[] = []
    const takeFrom = (calls: Call[], fromEnd: boolean): void => {
      while (taken.length < count && calls.length > 0) {
        const missing = count - taken.length
        taken.push(...calls.splice(fromEnd ? -missing : 0, missing).filter(isWanted))
      }
    }
    if (this.#prefersNewest) this.#fresh = this.#fresh.filter(({ isSettled }) => !isSettled)
    takeFrom(this.#returned, false)
    takeFrom(this.#fresh, this.#prefersNewest)
    this.#prefersNewest = false
    return taken
  }

  /** Drops calls from the tail of the queue until a call passes `isWanted`. */
  trim(isWanted: (call: Call) => boolean): void {
    this.#fresh.length = this.#fresh.findLastIndex(isWanted) + 1
  }
}
