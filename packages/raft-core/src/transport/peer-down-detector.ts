/**
 * A peer is considered down after it closes this many connections without sending data. A single
 * closed connection could be due to a proxy reload or a connection limit.
 */
const HANG_UPS = 3

/**
 * Matches errors that mean nothing is listening. Some libraries expose the code only in the
 * message.
 */
const CONNECT_REFUSED = /\bconnect (ECONNREFUSED|ENOENT)\b/
const CONNECT_TIMEOUT = /\bconnect ETIMEDOUT\b/

/**
 * How a connection attempt failed. A proxy whose backend is down accepts the connection, then hangs
 * up without sending data.
 */
export type Failure = 'refused' | 'hung up' | 'other'

/**
 * Infers from failed connection attempts whether a peer's process exited. Each round tries every
 * address once.
 */
export class PeerDownDetector {
  readonly #round = new Set<Failure>()
  /**
   * How many times in a row all of the peer's addresses were tried without any sign that it is
   * running.
   */
  #rounds = 0

  note(failure: Failure): void {
    this.#round.add(failure)
  }

  /**
   * Completes a round in which every address failed. Returns whether the peer is considered down.
   */
  endRound(): boolean {
    const needed = this.#round.has('hung up') ? HANG_UPS : 1
    this.#rounds = this.#round.has('other') ? 0 : this.#rounds + 1
    this.#round.clear()
    return this.#rounds >= needed
  }

  /** Resets the detector after a successful connection. */
  reset(): void {
    this.#round.clear()
    this.#rounds = 0
  }
}

/**
 * Whether the error means that the connection was refused. Node aggregates the errors for a host
 * with several IP addresses. Unusable addresses are ignored, but a timeout is inconclusive, because
 * the peer may be listening there.
 */
export function isRefusal(reason: unknown): boolean {
  const failures = (reason instanceof AggregateError ? reason.errors : [reason]).map(String)
  return (
    failures.some((why) => CONNECT_REFUSED.test(why)) &&
    !failures.some((why) => CONNECT_TIMEOUT.test(why))
  )
}
