/**
 * Implements grpc-go's keepalive enforcement policy. A ping counts as a strike if it arrives within
 * the minimum interval, or within two hours if there are no open calls. The third strike closes the
 * connection. Sending HEADERS or DATA resets the strikes, because clients use pings to estimate
 * bandwidth.
 */
const IDLE_MIN_TIME_MS = 2 * 3_600_000
const MAX_STRIKES = 2

export class PingPolicy {
  readonly #minTimeMs: number
  #lastAt = -Infinity
  #strikes = 0

  /** `minTimeMs`: minimum interval between pings; 0 disables enforcement. */
  constructor(minTimeMs: number) {
    this.#minTimeMs = minTimeMs
  }

  /** Records a ping after HEADERS or DATA were sent. */
  resetStrikes(): void {
    this.#strikes = 0
    this.#lastAt = performance.now()
  }

  /** Records a keepalive ping. Returns false if the strike limit is exceeded. */
  allows(openStreams: number): boolean {
    if (this.#minTimeMs === 0) return true
    const now = performance.now()
    const since = now - this.#lastAt
    this.#lastAt = now
    if (since < (openStreams === 0 ? IDLE_MIN_TIME_MS : this.#minTimeMs)) this.#strikes += 1
    return this.#strikes <= MAX_STRIKES
  }
}
