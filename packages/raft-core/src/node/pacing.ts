/** The window after an idle period. Sending it takes half a second at 8 Mbit/s. */
const MIN_WINDOW_BYTES = 512 << 10

/**
 * Limits a node's commands in flight to the amount that it completes in one election timeout. An
 * urgent command cannot overtake entries in the log, so this bounds its delay on a slow link. On a
 * fast link, the window doubles with every round trip.
 */
export class Pacing {
  /** Set by the first urgent proposal. Other nodes have no reason to slow down. */
  isEnabled = false
  /** The bytes completed recently, with exponential decay. */
  #recentBytes = 0

  get windowBytes(): number {
    return this.isEnabled ? Math.max(MIN_WINDOW_BYTES, this.#recentBytes) : Infinity
  }

  completed(bytes: number): void {
    this.#recentBytes += bytes
  }

  tick(electionTicks: number): void {
    this.#recentBytes *= 1 - 1 / electionTicks
  }
}
