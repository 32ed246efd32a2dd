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

  /** Call after a successful attempt. */
  reset(): void {
    this.#attempts = 0
  }

  /**
   * Returns the next delay, with jitter so that peers do not all reconnect at once. `random`, in
   * [0, 1), selects between 50% and 100% of the full delay.
   */
  nextMs(random: number): number {
    // Without a limit, repeated doubling would reach Infinity.
    const doubled = this.#minReconnectMs * 2 ** Math.min(this.#attempts, 30)
    this.#attempts += 1
    return (Math.min(this.#maxReconnectMs, doubled) * (1 + random)) / 2
  }
}
