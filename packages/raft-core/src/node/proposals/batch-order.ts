/**
 * A node's proposals are applied in call order. The leader's own proposals are appended in that
 * order. A follower sends batches without waiting for replies, so four rules keep their order:
 *
 * 1. Each batch names the sender's latest pending batch as its predecessor. The leader appends the
 *    batch only if it has appended all commands of the predecessor.
 * 2. The leader considers batches only in increasing order of id. A delayed batch, which may have
 *    timed out, is thus never appended after a later one.
 * 3. By rule 2, no attempt of a rejected batch is appended. By rule 1, neither are its successors.
 *    The leader therefore reports the last batch that it appended, and the follower requeues all later
 *    batches, in call order. Cancelled proposals are dropped at that point.
 * 4. Nothing is sent in a term until the proposals of earlier terms are resolved (proposals.ts). A
 *    new leader keeps a prefix of the log, so the proposals that it loses are the latest ones.
 *
 * These rules do not apply to urgent batches. The model in apps/sim/models checks the rules for
 * every interleaving.
 */
import type { Propose } from '../../messages.ts'
import type { NodeId, Term } from '../../types.ts'

/**
 * The number of incarnations that are remembered for each follower. The current incarnation is
 * evicted only if delayed messages from this many unknown earlier incarnations arrive after it.
 */
const KEPT_INCARNATIONS = 64

/** The leader's record of the batches from one incarnation of a follower. */
export class BatchSequence {
  #lastConsidered = 0
  #lastAppended = 0
  /** The last batch of which all commands were appended. */
  #lastComplete = 0

  /**
   * Returns whether the batch may be appended now. Any later attempt to send the same batch is
   * rejected.
   */
  admit({ id, order }: Propose): boolean {
    if (id <= this.#lastConsidered) return false
    this.#lastConsidered = id
    return (order?.previous ?? 0) <= this.#lastComplete
  }

  noteAppended({ id, commands }: Propose, accepted: number): void {
    this.#lastAppended = id
    if (accepted === commands.length) this.#lastComplete = id
  }

  /** The id of the last batch of which any command was appended, or 0. */
  get lastAppended(): number {
    return this.#lastAppended
  }
}

/** The sequences of the followers that have forwarded proposals in the leader's term. */
export class BatchSequences {
  #term: Term = 0
  readonly #nodes = new Map<NodeId, Map<number, BatchSequence>>()

  of(node: NodeId, incarnation: number, term: Term): BatchSequence {
    if (term !== this.#term) this.#nodes.clear()
    this.#term = term
    const known = this.#nodes.get(node)?.get(incarnation)
    if (known !== undefined) return known
    const sequence = new BatchSequence()
    const earlier = [...(this.#nodes.get(node) ?? [])].slice(1 - KEPT_INCARNATIONS)
    this.#nodes.set(node, new Map(earlier).set(incarnation, sequence))
    return sequence
  }
}
