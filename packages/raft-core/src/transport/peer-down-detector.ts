/**
 * A peer is considered down after it closes this many connections without sending data. A single
 * closed connection could be due to a proxy reload or a connection limit.
 */
const MAX_EMPTY_CONNECTIONS = 3

/**
 * Matches connection errors that mean no process is listening at the address. The error message is
 * matched because some libraries do not set `error.code`.
 */
const CONNECT_REFUSED = /\bconnect (ECONNREFUSED|ENOENT)\b/
const CONNECT_TIMEOUT = /\bconnect ETIMEDOUT\b/

/**
 * How a connection attempt failed. `hung up` means that the connection was accepted and then closed
 * without data, which is typical of a proxy whose backend is down.
 */
export type Failure = 'refused' | 'hung up' | 'other'

/**
 * Detects that a peer's process has exited, based on how connection attempts fail. Attempts are
 * grouped into rounds, with one attempt per peer address in each round.
 */
export class PeerDownDetector {
  readonly #round = new Set<Failure>()
  /**
   * The number of consecutive rounds in which every connection attempt was refused or closed
   * without data.
   */
  #rounds = 0

  note(failure: Failure): void {
    this.#round.add(failure)
  }

  /**
   * Called after all of the peer's addresses have been tried without success. Returns whether the
   * peer is considered down.
   */
  endRound(): boolean {
    const needed = this.#round.has('hung up') ? MAX_EMPTY_CONNECTIONS : 1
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
 * Returns whether the error means "connection refused". A host with several IP addresses produces
 * an AggregateError, which must contain at least one refusal and no timeouts. A timeout could mean
 * that the peer is still running.
 */
export function isRefusal(reason: unknown): boolean {
  const failures = (reason instanceof AggregateError ? reason.errors : [reason]).map(String)
  return (
    failures.some((why) => CONNECT_REFUSED.test(why)) &&
    !failures.some((why) => CONNECT_TIMEOUT.test(why))
  )
}
