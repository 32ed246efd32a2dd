/**
 * A job that kills its process takes those beside it along, and nobody knows which one it was. If they all
 * ran together again, they would all use up their attempts. So a process runs one such suspect at a time.
 */
import type { Clock } from '@coracle/etcd-client/carrier'
import { deferred } from '../base/waiting.ts'

/** A suspect that has run for so long holds up no other. */
const PROBATION_MS = 60_000

export class Probation {
  readonly #clock: Clock
  #ended: Promise<void> | null = null

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Null if a suspect may run now. Otherwise resolves when that is worth asking again. */
  get ended(): Promise<void> | null {
    return this.#ended
  }

  /** Takes the place, which must be free. The result gives it back. */
  begin(): () => void {
    const { promise, resolve } = deferred()
    const end = (): void => {
      stopTimer()
      if (this.#ended === promise) this.#ended = null
      resolve()
    }
    const stopTimer = this.#clock.after(PROBATION_MS, end)
    this.#ended = promise
    return end
  }
}
