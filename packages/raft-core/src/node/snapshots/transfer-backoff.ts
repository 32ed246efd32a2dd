import type { NodeOptions } from '../../options.ts'
import { MAX_RETRY_TIMEOUTS } from './snapshot-schedule.ts'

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
   * The idle timeout of a snapshot transfer, in ticks. The timeout doubles each time it expires,
   * because a slow transfer can look idle while socket buffers drain or the receiver syncs its
   * disk.
   */
  get stallTicks(): number {
    const factor = 2 ** Math.min(this.#stalls, MAX_STALL_DOUBLINGS)
    return factor * STALL_TIMEOUTS * this.#options.electionTicks
  }

  /** The number of consecutive attempts that failed without progress. */
  get failures(): number {
    return this.#failures
  }

  /** Resets the backoff if the previous transfer attempt made progress. */
  noteResumed(bytes: number): void {
    if (bytes > this.#resumedAtBytes) this.#failures = 0
    this.#resumedAtBytes = bytes
  }

  /**
   * Schedules a retry with exponential backoff. The first retry after a connection failure is
   * immediate, because an interrupted transfer can be resumed only for a limited time. The receiver
   * can request a longer delay.
   */
  noteFailure(
    now: number,
    { isStall, requestedTicks }: { readonly isStall: boolean; readonly requestedTicks: number },
  ): void {
    const { electionTicks } = this.#options
    const delay = isStall ? electionTicks * 2 ** this.#stalls : 2 ** this.#failures - 1
    const own = Math.min(delay, MAX_DELAY_TIMEOUTS * electionTicks)
    const requested = Math.min(requestedTicks, MAX_RETRY_TIMEOUTS * electionTicks)
    this.retryAtTick = now + Math.max(own, requested)
    this.#failures += 1
    if (isStall) this.#stalls += 1
  }
}
