import type { Environment } from '@coracle/raft-core'

/** Less than this is the jitter of reading two clocks. */
const MIN_JUMP_MS = 250

/**
 * The time of day from which deadlines are computed. After the wall clock is set back, either the old or
 * the new time may be right. This clock keeps the later one, so that no key expires early after an outage.
 */
export class DeadlineClock {
  readonly #environment: Environment
  /** The wall clock's offset from the monotonic clock, as last seen. */
  #offsetMs: number
  #setBackMs = 0

  constructor(environment: Environment) {
    this.#environment = environment
    this.#offsetMs = (environment.timeOfDay?.() ?? NaN) - environment.now()
  }

  /** Returns NaN without a wall clock. */
  now(): number {
    const wallMs = this.#environment.timeOfDay?.() ?? NaN
    const jumpMs = wallMs - this.#environment.now() - this.#offsetMs
    this.#offsetMs += jumpMs
    // A later jump ahead does not undo this, because it may be a suspension.
    if (jumpMs < -MIN_JUMP_MS) this.#setBackMs -= jumpMs
    return wallMs + this.#setBackMs
  }
}
