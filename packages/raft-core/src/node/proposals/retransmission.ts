/**
 * If a forwarded batch is lost and the leader is unchanged, the follower resends the batch with the
 * same id. Two rules ensure at-most-once execution, even if the attempts are reordered:
 *
 * - The leader answers a duplicate with the original log position. If the deduplication record may
 *   have been evicted, the leader rejects the batch.
 * - After resending, the follower ignores rejections, because another attempt may be accepted. The
 *   exception is a final rejection (see batch-order.ts).
 *
 * The model in apps/sim/models checks these rules for every interleaving.
 */
import type { BatchAttempt, Propose, Receipt } from '../../messages.ts'
import type { LogIndex } from '../../types.ts'
import type { ReceiptTracker } from './receipts.ts'

/** The follower's latest attempt to send a batch. */
export interface SentAttempt extends BatchAttempt {
  readonly tick: number
}

/**
 * Determines whether an unacknowledged batch was lost or is just delayed. Resending a delayed batch
 * would add to the congestion, so after a timeout the follower first sends an empty batch as a
 * probe. Messages are delivered in order. If the leader acknowledges the probe but not an earlier
 * batch, that batch or its reply was lost.
 */
export class LossDetector {
  /** The tick at which the transport last reported that it dropped messages to the leader. */
  #reportedAt = -Infinity
  /**
   * The send time of the last acknowledged probe, in ticks. All earlier batches have either arrived
   * or been lost.
   */
  #drainedAt = -Infinity
  #probe: { readonly id: number; readonly tick: number } | null = null
  #probedAt = -Infinity

  noteReport(now: number): void {
    this.#reportedAt = now
  }

  noteReply(id: number): void {
    if (id !== this.#probe?.id) return
    this.#drainedAt = this.#probe.tick
    this.#probe = null
  }

  isLost({ number, tick }: SentAttempt, now: number, electionTicks: number): boolean {
    if (tick < this.#drainedAt) return true
    // If the transport reported message loss, resend the batch with exponential backoff. Allow one
    // tick of tolerance, because loss reports are rate-limited.
    return this.#reportedAt >= tick - 1 && now - tick >= Math.min(2 ** (number - 1), electionTicks)
  }

  /**
   * Returns the id for the next probe, or null if a probe was sent recently. A resent probe keeps
   * its id, so that a late reply to an earlier attempt is still recognised.
   */
  takeProbe(now: number, electionTicks: number, createId: () => number): number | null {
    if (now - this.#probedAt < electionTicks) return null
    this.#probedAt = now
    this.#probe ??= { id: createId(), tick: now }
    return this.#probe.id
  }
}

export function isRetransmission(attempt: BatchAttempt | null | undefined): boolean {
  return (attempt?.number ?? 1) > 1
}

/** Deduplicates the forwarded batches that this node appends as leader. */
export class AppendedBatches {
  readonly #receipts: ReceiptTracker
  /**
   * The log index of the most recently appended retransmission. Used to deduplicate an original
   * message that arrives after its retransmission.
   */
  #lastRetransmissionIndex: LogIndex = 0

  constructor(receipts: ReceiptTracker) {
    this.#receipts = receipts
  }

  record({ from: node, id, copy: attempt }: Propose, { accepted, first }: Placement): void {
    this.#receipts.record({ node, id, accepted, first })
    if (isRetransmission(attempt)) this.#lastRetransmissionIndex = first.index
  }

  /**
   * Returns the batch's deduplication record if the batch was already appended, null if it was not,
   * or `unknown` if the record may have been evicted.
   */
  find({ from: node, id, copy: attempt }: Propose): Receipt | 'unknown' | null {
    if (attempt === undefined) return null
    if (!isRetransmission(attempt) && this.#lastRetransmissionIndex <= attempt.after) return null
    return this.#receipts.find({ node, id }, attempt.after)
  }
}

/** The number of commands that the leader appended, and the log position of the first command. */
export type Placement = Pick<Receipt, 'accepted' | 'first'>
