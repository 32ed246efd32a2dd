/**
 * A batch that is lost on its way to a leader that stays is sent again, with the same id. Its commands
 * take effect once, in whatever order the copies arrive:
 *
 * - A follower repeats a batch only to a leader that has said that it recognizes copies.
 * - That leader answers a copy from its receipt, and refuses one whose receipt it may have dropped.
 * - After a repeat, the follower believes no refusal, since another copy may be accepted.
 *
 * The model in apps/sim/models checks these rules in every order of events.
 */
import type { BatchCopy, Propose, Receipt } from '../messages.ts'
import type { LogIndex } from '../types.ts'
import type { ReceiptBook } from './receipts.ts'

/** The newest copy of a batch that its follower has sent. */
export interface SentCopy extends BatchCopy {
  readonly tick: number
}

/**
 * Whether the follower has waited long enough for a reply. A leader that is only slow should not get
 * more to read, so that takes an election timeout unless the transport has reported a loss.
 */
export function isOverdue(
  { number, tick }: SentCopy,
  ticks: { readonly now: number; readonly lostAt: number; readonly electionTicks: number },
): boolean {
  // Transports limit the rate of their reports, so one may also stand for losses just after it.
  const backoff = ticks.lostAt >= tick - 1 ? 2 ** (number - 1) : Infinity
  return ticks.now - tick >= Math.min(backoff, ticks.electionTicks)
}

export function isRepeat(copy: BatchCopy | null | undefined): boolean {
  return (copy?.number ?? 1) > 1
}

/** The batches that this node has appended as the leader. */
export class AppendedBatches {
  readonly #receipts: ReceiptBook
  /** Where the newest repeat was appended. Only a repeat can have overtaken a first copy. */
  #lastRepeatIndex: LogIndex = 0

  constructor(receipts: ReceiptBook) {
    this.#receipts = receipts
  }

  record({ from: node, id, copy }: Propose, { accepted, first }: Placement): void {
    this.#receipts.record({ node, id, accepted, first })
    if (isRepeat(copy)) this.#lastRepeatIndex = first.index
  }

  /** The receipt of another copy of this batch; null if none was appended. */
  find({ from: node, id, copy }: Propose): Receipt | 'unknown' | null {
    if (copy === undefined) return null
    if (!isRepeat(copy) && this.#lastRepeatIndex <= copy.after) return null
    return this.#receipts.find({ node, id }, copy.after)
  }
}

/** The part of a batch that is in the log, and where. */
export type Placement = Pick<Receipt, 'accepted' | 'first'>
