/** A token bucket: a rate limit with bursts of up to `capacity`. */
export class TokenBucket {
  readonly #capacity: number
  readonly #perSecond: number
  #left: number
  #filledAt = performance.now()

  constructor(capacity: number, perSecond: number) {
    this.#capacity = capacity
    this.#perSecond = perSecond
    this.#left = capacity
  }

  /** Takes one token. False if the bucket is empty. */
  take(): boolean {
    if (this.#left < 1) this.#fill()
    if (this.#left < 1) return false
    this.#left -= 1
    return true
  }

  /** Adds accrued tokens. Called only when the bucket is empty, to avoid a clock read per token. */
  #fill(): void {
    const now = performance.now()
    const gained = ((now - this.#filledAt) * this.#perSecond) / 1_000
    this.#left = Math.min(this.#capacity, this.#left + gained)
    this.#filledAt = now
  }

  /** Fills the bucket completely. */
  refill(): void {
    this.#left = this.#capacity
  }
}
