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
 * How a connection attempt failed. `hung up` means that the connection was accepted and then closed
 * without data, which is typical of a proxy whose backend is down.
 */
export type Failure = 'refused' | 'hung up' | 'other'

/**
 * Infers from failed connection attempts whether a peer's process exited. Each round tries every
 * address once.
 */
export class PeerDownDetector {
  readonly #round = new Set<Failure>()
  /**
   * The number of consecutive rounds of connection attempts that found no sign of the peer running.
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
 * Whether the error means that the connection was refused. For a host with several IP addresses,
 * Node.js reports an AggregateError. At least one address must then have refused the connection,
 * and no address may have timed out. After a timeout, the peer could still be listening.
 */
export function isRefusal(reason: unknown): boolean {
  const failures = (reason instanceof AggregateError ? reason.errors : [reason]).map(String)
  return (
    failures.some((why) => CONNECT_REFUSED.test(why)) &&
    !failures.some((why) => CONNECT_TIMEOUT.test(why))
  )
}
