import { assert } from '../../errors.ts'
import type { Propose, ProposeReply } from '../../messages.ts'
import type { NodeOptions } from '../../options.ts'
import type { Raft } from '../../protocol/raft.ts'
import { ORIGIN } from '../../types.ts'
import { type BatchSequence, BatchSequences } from './batch-order.ts'
import type { ReceiptTracker } from './receipts.ts'
import { AppendedBatches, type Placement } from './retransmission.ts'

type Options = Pick<NodeOptions, 'maxCommandBytes'>

/** The leader's side of forwarding: appends each batch at most once, and in order. */
export class BatchAppender {
  readonly #raft: Raft
  readonly #options: Options
  readonly #appended: AppendedBatches
  readonly #sequences = new BatchSequences()

  constructor(raft: Raft, receipts: ReceiptTracker, options: Options) {
    this.#raft = raft
    this.#options = options
    this.#appended = new AppendedBatches(receipts)
  }

  /** Appends as many commands as the limits allow, and returns the reply. */
  handle(message: Propose): ProposeReply {
    const { id, from: to, order } = message
    const { id: from, term, role } = this.#raft
    // A former leader may have restarted, and forgotten what it appended in this term.
    const isOrdered = order !== undefined && role === 'leader' && message.term === term
    const sequence = isOrdered ? this.#sequences.of(to, order.incarnation, term) : null
    const { accepted, first } = this.#appendOnce(message, sequence)
    const reply: ProposeReply = { type: 'propose-reply', from, to, term, id, accepted, first }
    if (sequence === null || id <= sequence.lastAppended) return reply
    return { ...reply, lastAppended: sequence.lastAppended }
  }

  #appendOnce(message: Propose, sequence: BatchSequence | null): Placement {
    const raft = this.#raft
    // Reject a batch from a different term. After a term change the follower retries the commands
    // in a new batch, so accepting this batch could apply them twice.
    if (message.term !== raft.term) return raft.propose([])
    const isInOrder = sequence?.admit(message) ?? true
    const earlier = this.#appended.find(message)
    if (earlier === 'unknown') return raft.propose([])
    if (earlier !== null) return earlier
    if (!isInOrder) return raft.propose([])
    const placement = this.#append(message)
    if (placement.accepted === 0) return placement
    assert(placement.first.term === message.term, 'a batch is appended only in its term')
    this.#appended.record(message, placement)
    sequence?.noteAppended(message, placement.accepted)
    return placement
  }

  /**
   * Appends the commands in a batch, stopping before any command that exceeds `maxCommandBytes`. If
   * the first command is too large, returns index 0, which the follower reports as
   * `PROPOSAL_TOO_LARGE`.
   */
  #append({ commands, urgent }: Propose): Placement {
    const raft = this.#raft
    const tooLarge = commands.findIndex(({ length }) => length > this.#options.maxCommandBytes)
    if (tooLarge === 0 && raft.role === 'leader') return { accepted: 0, first: ORIGIN }
    const valid = tooLarge < 0 ? commands.length : tooLarge
    const isUrgent = urgent === true
    const count = isUrgent ? valid : raft.admit(valid).count
    return raft.propose(commands.slice(0, count), { isUrgent })
  }
}
