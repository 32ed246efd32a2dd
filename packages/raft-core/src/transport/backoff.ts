/**
 * Exponential backoff with jitter for reconnecting to a peer: the wait doubles after every attempt,
 * up to a limit.
 */
export class Backoff {
  readonly #minReconnectMs: number
  readonly #maxReconnectMs: number
  #attempts = 0

  constructor(limits: { readonly minReconnectMs: number; readonly maxReconnectMs: number }) {
    this.#minReconnectMs = limits.minReconnectMs
    this.#maxReconnectMs = limits.maxReconnectMs
  }

  /** Resets the delay to its minimum. Call this after a successful connection. */
  reset(): void {
    this.#attempts = 0
  }

  /**
   * Returns the next delay in milliseconds. `random` must be in [0, 1). It scales the delay to
   * between 50% and 100%, so that peers do not all reconnect at the same time.
   */
  nextMs(random: number): number {
    // Cap the exponent, so that the result cannot overflow to Infinity.
    const doubled = this.#minReconnectMs * 2 ** Math.min(this.#attempts, 30)
    this.#attempts += 1
    return (Math.min(this.#maxReconnectMs, doubled) * (1 + random)) / 2
  }
}
