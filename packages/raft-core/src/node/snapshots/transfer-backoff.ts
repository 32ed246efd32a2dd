import type { NodeOptions } from '../../options.ts'

/** A snapshot transfer is aborted if it makes no progress for this many election timeouts. */
const STALL_TIMEOUTS = 30
const MAX_STALL_DOUBLINGS = 5
/** The longest delay before a retry, in election timeouts. */
const MAX_DELAY_TIMEOUTS = 16

/** Computes stall timeouts and retry delays for snapshot transfers to one follower. */
export class TransferBackoff {
  retryAtTick = 0
  readonly #options: Pick<NodeOptions, 'electionTicks'>
  #failures = 0
  #stalls = 0
  #resumedAtBytes = 0

  constructor(options: Pick<NodeOptions, 'electionTicks'>) {
    this.#options = options
  }

  /**
   * The stall timeout, which doubles after each stall. The sender cannot observe socket buffers or
   * the receiver's fsync, so a slow transfer can look stalled and may need more time.
   */
  get stallTicks(): number {
    const factor = 2 ** Math.min(this.#stalls, MAX_STALL_DOUBLINGS)
    return factor * STALL_TIMEOUTS * this.#options.electionTicks
  }

  /** Resets the backoff if the previous transfer attempt made progress. */
  noteResumed(bytes: number): void {
    if (bytes > this.#resumedAtBytes) this.#failures = 0
    this.#resumedAtBytes = bytes
  }

  /**
   * Schedules the next attempt. The first connection failure is retried immediately, because a
   * transfer can be resumed only for a limited time.
   */
  noteFailure(now: number, { isStall }: { readonly isStall: boolean }): void {
    const { electionTicks } = this.#options
    const delay = isStall ? electionTicks * 2 ** this.#stalls : 2 ** this.#failures - 1
    this.retryAtTick = now + Math.min(delay, MAX_DELAY_TIMEOUTS * electionTicks)
    this.#failures += 1
    if (isStall) this.#stalls += 1
  }
}
