import type { Environment } from '@coracle/raft-core'

/** Less than this is the jitter of reading two clocks. */
const MIN_JUMP_MS = 250
/** Two jumps cancel each other if they differ by less than this. */
const MAX_RESIDUE_MS = 1_000

/**
 * The time of day from which deadlines are computed. After the wall clock is set back, either the old or
 * the new time may be right. This clock keeps the later one, so that no key expires early after an outage.
 * Only if the wall clock returns to its initial setting is it known to be right again.
 */
export class DeadlineClock {
  readonly #environment: Environment
  /** The wall clock's offset from the monotonic clock, as last seen. */
  #offsetMs: number
  #setBackMs = 0
  /** The sum of the jumps in both directions. */
  #jumpedMs = 0

  constructor(environment: Environment) {
    this.#environment = environment
    this.#offsetMs = (environment.timeOfDay?.() ?? NaN) - environment.now()
  }

  /** Returns NaN without a wall clock. */
  now(): number {
    const wallMs = this.#environment.timeOfDay?.() ?? NaN
    const jumpMs = wallMs - this.#environment.now() - this.#offsetMs
    this.#offsetMs += jumpMs
    if (Math.abs(jumpMs) > MIN_JUMP_MS) {
      this.#jumpedMs += jumpMs
      // Any other jump ahead undoes nothing, because it may be a suspension.
      if (Math.abs(this.#jumpedMs) < MAX_RESIDUE_MS) this.#setBackMs = 0
      else if (jumpMs < 0) this.#setBackMs -= jumpMs
    }
    return wallMs + this.#setBackMs
  }
}
