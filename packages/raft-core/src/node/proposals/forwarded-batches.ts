import type { BatchOrder } from '../../messages.ts'
import type { Term } from '../../types.ts'
import { bytesOf, enterStage, leaveStage, type Proposal } from './proposal.ts'
import type { SentAttempt } from './retransmission.ts'

/** Proposals that were forwarded in one message and are awaiting the leader's reply. */
export interface Batch<Result> {
  readonly proposals: readonly Proposal<Result>[]
  readonly term: Term
  /** Null if the batch is urgent. */
  readonly order: BatchOrder | null
  /** The tick at which the batch times out. */
  deadline: number
  /**
   * True if the batch can be retried safely after a leader change. This requires the leader's
   * deduplication records, which show whether the batch was committed (see receipts.ts).
   */
  isTraceable: boolean
  /** The latest send attempt. */
  sent: SentAttempt
}

/** The batches that await the leader's reply. */
export class ForwardedBatches<Result> {
  readonly #batches = new Map<number, Batch<Result>>()
  #size = 0
  #bytes = 0
  #lastOrdered = 0

  /** The batches by id, oldest first. */
  get byId(): ReadonlyMap<number, Batch<Result>> {
    return this.#batches
  }

  /** The number of proposals. */
  get size(): number {
    return this.#size
  }

  get bytes(): number {
    return this.#bytes
  }

  /** The id of the latest pending batch that is not urgent, or 0. */
  get lastOrdered(): number {
    return this.#lastOrdered
  }

  add(id: number, batch: Batch<Result>): void {
    for (const proposal of batch.proposals) enterStage(proposal, 'forwarded')
    this.#batches.set(id, batch)
    if (batch.order !== null) this.#lastOrdered = id
    this.#size += batch.proposals.length
    this.#bytes += bytesOf(batch.proposals)
  }

  /** Removes a batch and returns its proposals, or null if the batch is no longer pending. */
  take(id: number): readonly Proposal<Result>[] | null {
    const proposals = this.#batches.get(id)?.proposals
    if (proposals === undefined) return null
    for (const proposal of proposals) leaveStage(proposal, 'forwarded')
    this.#batches.delete(id)
    this.#size -= proposals.length
    this.#bytes -= bytesOf(proposals)
    if (id === this.#lastOrdered) this.#lastOrdered = this.#orderedAfter(0).at(-1) ?? 0
    return proposals
  }

  /** Removes the batches after `id` that are not urgent, and returns their proposals. */
  takeAfter(id: number): readonly Proposal<Result>[] {
    return this.#orderedAfter(id).flatMap((later) => this.take(later) ?? [])
  }

  #orderedAfter(id: number): readonly number[] {
    const ids: number[] = []
    for (const [each, { order }] of this.#batches) if (each > id && order !== null) ids.push(each)
    return ids
  }

  /**
   * Disables retries for the batches whose term matches. Called when log entries arrive without
   * deduplication records. Those entries may be the forwarded commands, so a retry could apply them
   * twice.
   */
  markUntraceable(matches: (term: Term) => boolean): void {
    for (const batch of this.#batches.values()) if (matches(batch.term)) batch.isTraceable = false
  }
}
