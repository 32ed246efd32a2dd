/**
 * If a forwarded batch is lost and the leader is unchanged, the follower resends the batch with the
 * same id. Three rules ensure at-most-once execution, even if the attempts are reordered:
 *
 * - A follower resends only to a leader that advertises deduplication.
 * - The leader answers a duplicate with the original log position. If the deduplication record may
 *   have been evicted, the leader rejects the batch.
 * - After resending, the follower ignores rejections, because another attempt may be accepted.
 *
 * The model in apps/sim/models checks these rules for every interleaving.
 */
import type { BatchCopy, Propose, Receipt } from '../messages.ts'
import type { LogIndex } from '../types.ts'
import type { ReceiptTracker } from './receipts.ts'

/** The follower's latest attempt to send a batch. */
export interface SentCopy extends BatchCopy {
  readonly tick: number
}

/**
 * Distinguishes lost batches from slow ones. Resending a batch that is still in flight would
 * congest the link and delay later batches, so a timeout only triggers a probe (an empty batch).
 * Delivery is ordered, so a reply to the probe proves that earlier unacknowledged batches were
 * lost.
 */
export class LossDetector {
  /** The tick at which the transport last reported a loss. */
  #reportedAt = -Infinity
  /** Every batch sent before this tick has either arrived or been lost. */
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

  isLost({ number, tick }: SentCopy, now: number, electionTicks: number): boolean {
    if (tick < this.#drainedAt) return true
    // The transport rate-limits its loss reports, so a batch sent just after a report may have been
    // lost too.
    return this.#reportedAt >= tick - 1 && now - tick >= Math.min(2 ** (number - 1), electionTicks)
  }

  /**
   * Returns the id for a loss-detection probe, or null if no probe is due. Retries reuse the id, so
   * a reply to any attempt completes the probe.
   */
  takeProbe(now: number, electionTicks: number, createId: () => number): number | null {
    if (now - this.#probedAt < electionTicks) return null
    this.#probedAt = now
    this.#probe ??= { id: createId(), tick: now }
    return this.#probe.id
  }
}

export function isRetransmission(copy: BatchCopy | null | undefined): boolean {
  return (copy?.number ?? 1) > 1
}

/** Deduplicates the forwarded batches that this node appends as leader. */
export class AppendedBatches {
  readonly #receipts: ReceiptTracker
  /**
   * The log index of the latest batch that was appended from a retry. The original message may
   * still arrive, and must then be treated as a duplicate.
   */
  #lastRetransmissionIndex: LogIndex = 0

  constructor(receipts: ReceiptTracker) {
    this.#receipts = receipts
  }

  record({ from: node, id, copy }: Propose, { accepted, first }: Placement): void {
    this.#receipts.record({ node, id, accepted, first })
    if (isRetransmission(copy)) this.#lastRetransmissionIndex = first.index
  }

  /**
   * Returns the batch's deduplication record if the batch was already appended, or null if it was
   * not.
   */
  find({ from: node, id, copy }: Propose): Receipt | 'unknown' | null {
    if (copy === undefined) return null
    if (!isRetransmission(copy) && this.#lastRetransmissionIndex <= copy.after) return null
    return this.#receipts.find({ node, id }, copy.after)
  }
}

/** How many commands of a batch were appended, and at which log position. */
export type Placement = Pick<Receipt, 'accepted' | 'first'>
