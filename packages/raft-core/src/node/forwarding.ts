import type { Transport } from '../contracts/transport.ts'
import type { AppendEntries, Heartbeat, Message, Propose, ProposeReply } from '../messages.ts'
import type { NodeOptions } from '../options.ts'
import type { Raft } from '../protocol/raft.ts'
import { type NodeId, ORIGIN, type Term } from '../types.ts'
import type { Proposal } from './proposal.ts'
import type { Proposals } from './proposals.ts'
import { ReceiptBook } from './receipts.ts'

/** The maximum size of a batch to the leader, so that it does not delay the messages behind it. */
const MAX_BATCH_BYTES = 1 << 20

/**
 * Forwards a follower's proposals to the leader (§8). The leader replies only with their log
 * position; the follower resolves them after it has applied them itself.
 *
 * A follower may forward a batch again if the term of the first attempt has ended without it. It can
 * be sure of that because a leader appends a batch only in the term in which it was sent, and because
 * the entries of a batch come with its receipt.
 */
export class Forwarding<Result> {
  readonly #raft: Raft
  readonly #proposals: Proposals<Result>
  readonly #transport: Pick<Transport, 'send'>
  readonly #options: Pick<NodeOptions, 'maxCommandBytes'>
  readonly #receipts: ReceiptBook
  /** The newest term whose leader sends receipts. One that does not appends a batch in any term. */
  #termWithReceipts: Term | null = null

  constructor(parts: {
    readonly raft: Raft
    readonly proposals: Proposals<Result>
    readonly transport: Pick<Transport, 'send'>
    readonly options: Pick<NodeOptions, 'maxCommandBytes'>
  }) {
    this.#raft = parts.raft
    this.#proposals = parts.proposals
    this.#transport = parts.transport
    this.#options = parts.options
    this.#receipts = new ReceiptBook(parts.raft)
  }

  // The follower's side.

  /** Sends all queued proposals. */
  forward(leader: NodeId): void {
    const { id: from, term } = this.#raft
    const isTraceable = this.#termWithReceipts === term
    for (const batch of batches(this.#proposals.takeQueue()))
      this.#transport.send({
        type: 'propose',
        from,
        to: leader,
        term,
        id: this.#proposals.forward(batch, { term, isTraceable }),
        commands: batch.map((proposal) => proposal.command),
      })
  }

  /**
   * The leader's reply, or its receipt: accepted proposals have a position in the log, the others go
   * back to the queue.
   */
  handleReply({ id, accepted, first }: Pick<ProposeReply, 'id' | 'accepted' | 'first'>): void {
    const proposals = this.#proposals
    const batch = proposals.takeForwarded(id)
    if (batch === null) return
    const [head] = batch
    if (accepted === 0 && first.index === 0 && head !== undefined) {
      proposals.refusedAsTooLarge(head)
      proposals.putBack(batch.slice(1))
      return
    }
    const { term, appliedIndex } = this.#raft
    proposals.place(batch.slice(0, accepted), first)
    proposals.refused(batch.slice(accepted), term)
    // The reply arrived after the entries were applied: their results are lost.
    if (accepted > 0 && first.index <= appliedIndex) proposals.skipped(appliedIndex)
  }

  /** Call after the protocol has handled the message, and before its entries are applied. */
  readReceipts(message: AppendEntries | Heartbeat): void {
    const { id, term, leader } = this.#raft
    const { receipts } = message
    const isOfLeader = message.term === term && message.from === leader
    if (receipts !== undefined && isOfLeader) this.#termWithReceipts = term
    if (message.type === 'heartbeat') return
    if (receipts !== undefined)
      for (const receipt of receipts.batches) if (receipt.node === id) this.handleReply(receipt)
    const unknown = this.#receipts.copyFrom(message)
    if (unknown.length > 0) this.#proposals.loseTrack(new Set(unknown.map((entry) => entry.term)))
  }

  // The leader's side.

  /** Appends as many commands as the limits allow, and replies with their position. */
  answer(message: Propose): void {
    const { id, from: node } = message
    const { accepted, first } = this.#append(message)
    if (accepted > 0) this.#receipts.record({ node, id, accepted, first })
    const { id: from, term } = this.#raft
    this.#transport.send({ type: 'propose-reply', from, to: node, term, id, accepted, first })
  }

  /**
   * The leader's own limit on command size applies too: it appends only the commands before one that
   * is too large, and rejects that one when it is the first.
   */
  #append({ term, commands }: Propose): Pick<ProposeReply, 'accepted' | 'first'> {
    const raft = this.#raft
    // The sender may have seen that term end, and have forwarded the commands again.
    if (term !== raft.term) return raft.propose([])
    const tooLarge = commands.findIndex(({ length }) => length > this.#options.maxCommandBytes)
    if (tooLarge === 0 && raft.role === 'leader') return { accepted: 0, first: ORIGIN }
    return raft.propose(tooLarge < 0 ? commands : commands.slice(0, tooLarge))
  }

  /** The message of the protocol as it is sent. */
  addReceipts(message: Message): Message {
    if (message.type !== 'append-entries' && message.type !== 'heartbeat') return message
    return { ...message, receipts: this.#receipts.select(message) }
  }
}

function* batches<Result>(
  proposals: readonly Proposal<Result>[],
): Iterable<readonly Proposal<Result>[]> {
  let start = 0
  let bytes = 0
  for (const [at, { command }] of proposals.entries()) {
    if (at > start && bytes + command.length > MAX_BATCH_BYTES) {
      yield proposals.slice(start, at)
      start = at
      bytes = 0
    }
    bytes += command.length
  }
  if (start < proposals.length) yield proposals.slice(start)
}
