import { RaftError } from '../errors.ts'
import type { NodeOptions } from '../options.ts'
import type { LogIndex, NodeId, Position, Term } from '../types.ts'
import type { Applied, ProposeOptions } from './requests.ts'

/** A pending command, which is settled exactly once. */
export interface Proposal<Result> {
  /** Emptied when the command is in the log, which holds it from then on. */
  command: Uint8Array
  /** The tick at which it times out. */
  readonly deadline: number
  /** The term in which it was appended; 0 before that. */
  term: Term
  /** Whether the caller has its result; later results are ignored. */
  settled: boolean
  /** Whether the caller still wants it; undefined for always. */
  isWanted: (() => boolean) | undefined
  resolve: (applied: Applied<Result>) => void
  reject: (reason: unknown) => void
}

type Limits = Pick<
  NodeOptions,
  'maxCommandBytes' | 'maxPendingProposals' | 'maxPendingProposalBytes'
>

const NO_DATA = new Uint8Array(0)

/**
 * The pending proposals of one node, by stage. The stage decides the error if the wait ends early:
 * a proposal that is still queued did not happen; one that was forwarded or appended may have.
 */
export class Proposals<Result> {
  readonly #options: Limits
  /** Queued: they wait for a leader, or until the leader has room. */
  #queue: Proposal<Result>[] = []
  /** Forwarded to the leader, which has not replied yet. By batch id. */
  readonly #forwarded = new Map<number, readonly Proposal<Result>[]>()
  #forwardedBytes = 0
  #queuedBytes = 0
  /** Appended, by log index. Another entry may still be committed at that index. */
  readonly #placed = new Map<LogIndex, Proposal<Result>>()
  /** The leader rejected some: retry at the next tick or with another leader. */
  #isRefused = false
  #batchId: number
  #forwardedCount = 0

  constructor(options: Limits, firstId: number) {
    this.#options = options
    this.#batchId = firstId
  }

  /** Whether proposals are queued and the leader may accept them. */
  get wantsLeader(): boolean {
    return this.#queue.length > 0 && !this.#isRefused
  }

  get #count(): number {
    return this.#queue.length + this.#forwardedCount + this.#placed.size
  }

  propose(
    command: Uint8Array,
    deadline: number,
    { signal, isWanted }: ProposeOptions,
  ): Promise<Applied<Result>> {
    const refusal = this.#refusal(command)
    if (refusal !== null) return Promise.reject(refusal)
    this.#queuedBytes += command.length
    return new Promise((resolve, reject) => {
      const proposal = { command, deadline, term: 0, settled: false, isWanted, resolve, reject }
      this.#queue.push(signal ? withSignal(proposal, signal) : proposal)
    })
  }

  /**
   * Backpressure: the error if the command or the queue is too large, or null. A single command
   * always fits the queue.
   */
  #refusal({ length: size }: Uint8Array): RaftError | null {
    const { maxCommandBytes, maxPendingProposals, maxPendingProposalBytes } = this.#options
    if (size > maxCommandBytes)
      return new RaftError(
        'PROPOSAL_TOO_LARGE',
        `a command of ${size} bytes exceeds the limit of ${maxCommandBytes}`,
      )
    if (this.#count >= maxPendingProposals)
      return new RaftError(
        'PROPOSAL_DROPPED',
        `${maxPendingProposals} proposals are already pending: retry later`,
      )
    const bytes = this.#queuedBytes + this.#forwardedBytes
    if (bytes > 0 && bytes + size > maxPendingProposalBytes)
      return new RaftError(
        'PROPOSAL_DROPPED',
        `${bytes} bytes of proposals are already pending: retry later`,
      )
    return null
  }

  /** Takes all queued proposals. The caller returns those it does not use with `putBack`. */
  takeQueue(): readonly Proposal<Result>[] {
    const queue = this.#queue.filter(isStillWanted)
    this.#queue = []
    this.#queuedBytes = 0
    return queue
  }

  putBack(proposals: readonly Proposal<Result>[]): void {
    if (proposals.length === 0) return
    this.#queue = [...proposals, ...this.#queue]
    this.#queuedBytes += bytesOf(proposals)
  }

  /** The command exceeds the leader's limit, which is lower than this node's. */
  refusedAsTooLarge(proposal: Proposal<Result>): void {
    const size = proposal.command.length
    settle(
      proposal,
      new RaftError(
        'PROPOSAL_TOO_LARGE',
        `a command of ${size} bytes exceeds the limit of the leader`,
      ),
    )
  }

  /** The leader rejected them: they go back to the queue. */
  refused(proposals: readonly Proposal<Result>[]): void {
    if (proposals.length === 0) return
    this.#isRefused = true
    this.putBack(proposals)
  }

  /** A tick has passed or the leader changed: the queue may be sent again. */
  retry(): void {
    this.#isRefused = false
  }

  /** The proposals are in the log at consecutive indexes from `first` on. */
  place(proposals: readonly Proposal<Result>[], first: Position): void {
    let { index } = first
    for (const proposal of proposals) {
      proposal.term = first.term
      proposal.command = NO_DATA
      this.#replace(index, proposal)
      index += 1
    }
  }

  /** An earlier proposal at this index was overwritten, at least in that log. */
  #replace(index: LogIndex, proposal: Proposal<Result>): void {
    const earlier = this.#placed.get(index)
    if (earlier !== undefined) {
      this.#placed.delete(index)
      settleUnknown(earlier, `another entry replaced the proposal at index ${index}`)
    }
    this.#placed.set(index, proposal)
  }

  /** Records a batch that is forwarded to the leader. Returns its id. */
  forward(proposals: readonly Proposal<Result>[]): number {
    this.#batchId += 1
    this.#forwarded.set(this.#batchId, proposals)
    this.#forwardedCount += proposals.length
    this.#forwardedBytes += bytesOf(proposals)
    return this.#batchId
  }

  /**
   * The leader has replied to a batch. Returns its proposals, or null if they are no longer
   * pending.
   */
  takeForwarded(batch: number): readonly Proposal<Result>[] | null {
    const proposals = this.#forwarded.get(batch)
    if (proposals === undefined) return null
    this.#forwarded.delete(batch)
    this.#forwardedCount -= proposals.length
    this.#forwardedBytes -= bytesOf(proposals)
    return proposals
  }

  /** The leader changed before it replied: the outcome of all forwarded proposals is unknown. */
  loseForwarded(leader: NodeId | null): void {
    for (const [batch, proposals] of this.#forwarded) {
      this.#forwarded.delete(batch)
      for (const proposal of proposals)
        settleUnknown(proposal, 'the leader changed before it replied to the proposal', leader)
    }
    this.#forwardedCount = 0
    this.#forwardedBytes = 0
  }

  /** The entry at `index` is committed and applied. It is the proposal if the term matches. */
  applied(index: LogIndex, term: Term, result: Result | undefined): void {
    const proposal = this.#placed.get(index)
    if (proposal === undefined) return
    this.#placed.delete(index)
    if (proposal.settled) return
    proposal.settled = true
    if (proposal.term === term) proposal.resolve({ index, term, result: result as Result })
    else
      proposal.reject(
        new RaftError(
          'PROPOSAL_DROPPED',
          `an entry of term ${term} was committed at index ${index} instead of the proposal`,
        ),
      )
    releaseCaller(proposal)
  }

  get hasPlaced(): boolean {
    return this.#placed.size > 0
  }

  /** A snapshot has replaced the entries up to `index`, so their results are unknown. */
  skipped(index: LogIndex): void {
    for (const [at, proposal] of this.#placed) {
      if (at > index) continue
      this.#placed.delete(at)
      settleUnknown(proposal, `a snapshot replaced the log up to index ${index}`)
    }
  }

  /** Rejects proposals after their deadline. All collections are in the order of arrival. */
  expire(now: number, leader: NodeId | null): void {
    const isDue = (proposal: Proposal<Result>): boolean => proposal.deadline <= now
    if (this.#queue.some(isDue)) {
      for (const proposal of this.#queue)
        if (isDue(proposal))
          settle(
            proposal,
            new RaftError(
              'PROPOSAL_DROPPED',
              'no leader accepted the proposal within the request timeout',
              { leader },
            ),
          )
      this.#queue = this.#queue.filter((proposal) => !proposal.settled)
      this.#queuedBytes = bytesOf(this.#queue)
    }
    for (const [batch, proposals] of this.#forwarded) {
      if (!proposals.every(isDue)) break
      this.takeForwarded(batch)
      for (const proposal of proposals)
        settleUnknown(proposal, 'the leader did not reply within the request timeout', leader)
    }
    for (const [index, proposal] of this.#placed) {
      if (!isDue(proposal)) break
      this.#placed.delete(index)
      settleUnknown(proposal, `index ${index} was not committed within the request timeout`, leader)
    }
  }

  stop(reason: RaftError): void {
    const all = [...this.#queue, ...[...this.#forwarded.values()].flat(), ...this.#placed.values()]
    this.#queue = []
    this.#forwarded.clear()
    this.#placed.clear()
    this.#forwardedCount = 0
    this.#forwardedBytes = 0
    this.#queuedBytes = 0
    for (const proposal of all) settle(proposal, reason)
  }
}

/**
 * V8 links the outgrown tables of a Map, which keep deleted proposals alive until the next full
 * garbage collection. They must not keep the caller's request alive, too.
 */
function releaseCaller<Result>(proposal: Proposal<Result>): void {
  proposal.isWanted = undefined
  proposal.resolve = ignore
  proposal.reject = ignore
}

function ignore(): void {}

function bytesOf(proposals: readonly { readonly command: Uint8Array }[]): number {
  let bytes = 0
  for (const { command } of proposals) bytes += command.length
  return bytes
}

/** Rejects a proposal that its caller no longer wants, before it is sent or appended. */
function isStillWanted<Result>(proposal: Proposal<Result>): boolean {
  if (!proposal.settled && proposal.isWanted?.() === false)
    settle(proposal, new RaftError('PROPOSAL_DROPPED', 'the caller no longer wanted the proposal'))
  return !proposal.settled
}

function settleUnknown(
  proposal: Pick<Proposal<unknown>, 'settled' | 'reject'>,
  why: string,
  leader: NodeId | null = null,
): void {
  settle(proposal, new RaftError('OUTCOME_UNKNOWN', why, { leader }))
}

function settle(proposal: Pick<Proposal<unknown>, 'settled' | 'reject'>, reason: unknown): void {
  if (proposal.settled) return
  proposal.settled = true
  proposal.reject(reason)
}

/** The signal ends the wait; it cancels the proposal only while it is queued. */
function withSignal<Result>(proposal: Proposal<Result>, signal: AbortSignal): Proposal<Result> {
  const abort = (): void => settle(cancellable, signal.reason)
  const cancellable: Proposal<Result> = {
    ...proposal,
    resolve: (applied) => {
      signal.removeEventListener('abort', abort)
      proposal.resolve(applied)
    },
    reject: (reason) => {
      signal.removeEventListener('abort', abort)
      proposal.reject(reason)
    },
  }
  signal.addEventListener('abort', abort)
  return cancellable
}
