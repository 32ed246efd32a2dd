/** The transactions of a process that wait for a round, and which of them come first. */
import type { Call } from './call.ts'

export class Backlog {
  #fresh: Call[] = []
  /** These have been in a round already. */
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
   * A caller has given up. The deadline behind a signal is not known here, so under overload the oldest
   * calls may all be about to do the same, and no round would ever commit. The next takes the newest.
   */
  noteAbort(): void {
    this.#prefersNewest = true
  }

  /** Takes up to `count` calls that `isWanted` accepts. Those that it rejects are dropped. */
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

  /** Drops the newest calls, until `isWanted` accepts one. */
  trim(isWanted: (call: Call) => boolean): void {
    this.#fresh.length = this.#fresh.findLastIndex(isWanted) + 1
  }
}
