/** The queue of transactions waiting to run and commit. */
import type { Call } from './call.ts'

export class Backlog {
  #fresh: Call[] = []
  /** Calls that were dequeued but could not commit, and are waiting for a retry. */
  readonly #retries: Call[] = []
  #prefersNewest = false

  get isEmpty(): boolean {
    return this.#fresh.length + this.#retries.length === 0
  }

  add(call: Call): void {
    this.#fresh.push(call)
  }

  requeue(call: Call): void {
    this.#retries.push(call)
  }

  /**
   * Switches to LIFO order for the next batch after a caller aborts. An abort usually means that
   * the caller timed out, so other old calls will probably be aborted soon too.
   */
  noteAbort(): void {
    this.#prefersNewest = true
  }

  /** Dequeues up to `count` calls. Calls for which `isWanted` returns false are discarded. */
  take(count: number, isWanted: (call: Call) => boolean): Call[] {
    const taken: Call[] = []
    const takeFrom = (calls: Call[], fromEnd: boolean): void => {
      while (taken.length < count && calls.length > 0) {
        const missing = count - taken.length
        taken.push(...calls.splice(fromEnd ? -missing : 0, missing).filter(isWanted))
      }
    }
    if (this.#prefersNewest) this.#fresh = this.#fresh.filter(({ isSettled }) => !isSettled)
    takeFrom(this.#retries, false)
    takeFrom(this.#fresh, this.#prefersNewest)
    this.#prefersNewest = false
    return taken
  }

  /**
   * Removes calls from the tail of the queue, stopping at the first for which `isWanted` returns
   * true.
   */
  trim(isWanted: (call: Call) => boolean): void {
    this.#fresh.length = this.#fresh.findLastIndex(isWanted) + 1
  }
}
