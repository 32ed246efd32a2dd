import {
  type Position,
  type ProposeOptions,
  RaftError,
  type RaftNode,
  type Term,
  type Waiting,
} from '@coracle/raft-core'
import { type MemberContext, succeeds } from '../../member/context.ts'
import type { Approval, SentProposal, ToMain } from '../shared/calls.ts'

/**
 * Age at which an approval is renewed in the background. A timestamp can be one tick old when it is
 * issued, and most requests complete within the next tick.
 */
const RENEWAL_TICKS = 2

type Context = Pick<MemberContext, 'settings' | 'lifetime'>

/**
 * Implements cancellation across threads. Only the main thread knows whether a caller is still
 * waiting, so each request that can be cancelled carries an approval, which expires:
 *
 * - After a term change. This lets a former leader cancel commands, such as lease revocations,
 *   before they are forwarded to the new leader.
 * - After an election timeout without renewal. Otherwise, a worker that resumes after a stall would
 *   propose commands that timed out long ago.
 *
 * While an approval is expired, all queued proposals wait, to preserve proposal order.
 */
export class ProposalGate {
  readonly #node: RaftNode
  readonly #main: ToMain
  readonly #context: Context
  /** The latest approval of each pending request. Cancelled requests are removed. */
  readonly #approvals = new Map<number, Approval>()
  /** The term for which all pending requests are approved. Null if a check may be needed. */
  #openIn: Term | null = null
  /** A lower bound on the timestamps of all approvals, which avoids a scan for every proposal. */
  #oldestMs = Infinity
  #isChecking = false
  /** The latest term that a check has reported to the main thread. */
  #reportedTerm: Term = 0

  constructor(node: RaftNode, main: ToMain, context: Context) {
    this.#node = node
    this.#main = main
    this.#context = context
    context.lifetime.spawn(this.#renewEveryTick())
  }

  propose(
    { command, approval, isUrgent = false, isCommitEnough = false }: SentProposal,
    waiting: Waiting,
  ): Promise<Position> {
    const options = { ...waiting, isUrgent, isCommitEnough }
    if (approval === null) return this.#node.propose(command, options)
    return this.#track(approval, (isWanted) =>
      this.#node.propose(command, { ...options, isWanted }),
    )
  }

  /** Starts an operation, such as a membership change, unless its caller has given up. */
  operate<Value>(
    approval: Approval | null,
    start: (options: Pick<ProposeOptions, 'isWanted'>) => Promise<Value>,
  ): Promise<Value> {
    if (approval === null) return start({})
    return this.#track(approval, async (isWanted) => {
      if (this.#isDue(approval)) await this.#renew([approval.id])
      if (isWanted()) return await start({ isWanted })
      throw new RaftError('PROPOSAL_DROPPED', 'the request was cancelled before it was started')
    })
  }

  isOpen(term: Term): boolean {
    if (term === this.#openIn && !this.#isExpired(this.#oldestMs)) return true
    if (this.#isChecking) return false
    const all = [...this.#approvals.values()]
    const expired = all.filter((each) => each.term !== term || this.#isExpired(each.atMs))
    this.#openIn = expired.length === 0 ? term : null
    this.#oldestMs = all.reduce((oldest, { atMs }) => Math.min(oldest, atMs), Infinity)
    if (expired.length > 0) this.#context.lifetime.spawn(this.#check(expired, term))
    return expired.length === 0
  }

  async #track<Value>(
    sent: Approval,
    work: (isWanted: () => boolean) => Promise<Value>,
  ): Promise<Value> {
    // A request that waited in the channel, even during a short stall, is checked again.
    const approval = this.#isDue(sent) ? { ...sent, term: 0 } : sent
    const { id, term, atMs } = approval
    if (term !== this.#openIn) this.#openIn = null
    this.#oldestMs = Math.min(this.#oldestMs, atMs)
    this.#approvals.set(id, approval)
    try {
      return await work(() => this.#isWanted(id))
    } finally {
      this.#approvals.delete(id)
    }
  }

  /**
   * Also checks the approval's age, because the node retransmits proposals without calling
   * `isOpen`. The grace period keeps a proposal that has just passed `isOpen` from being dropped.
   */
  #isWanted(id: number): boolean {
    const approval = this.#approvals.get(id)
    const graceMs = this.#context.settings.stallMs
    return approval !== undefined && !this.#isExpired(approval.atMs + graceMs)
  }

  #isDue({ atMs }: Approval): boolean {
    const { environment, node } = this.#context.settings
    return environment.now() - atMs > RENEWAL_TICKS * node.tickMs
  }

  #isExpired(atMs: number): boolean {
    const { environment, electionMs } = this.#context.settings
    return environment.now() - atMs >= electionMs
  }

  async #check(expired: readonly Approval[], term: Term): Promise<void> {
    this.#isChecking = true
    // The main thread may not know the term yet. Let it abort its leader-only tasks first.
    if (term !== this.#reportedTerm) await this.#main.call('statusChanged', null)
    this.#reportedTerm = term
    const ids = expired.map(({ id }) => id)
    await this.#renew(ids, { term })
    this.#isChecking = false
    // Wake the node with a no-op request, so that it sends the proposals without waiting for the
    // next tick.
    await succeeds(this.#node.reconfigure({}))
  }

  /** Renews approvals before they expire, so that a slow request does not close the gate. */
  async #renewEveryTick(): Promise<never> {
    const { settings, lifetime } = this.#context
    for (;;) {
      await lifetime.sleep(settings.node.tickMs)
      const due = [...this.#approvals.values()].filter((each) => each.term > 0 && this.#isDue(each))
      if (due.length > 0) await this.#renew(due.map(({ id }) => id))
    }
  }

  async #renew(ids: readonly number[], changes: { readonly term?: Term } = {}): Promise<void> {
    const { unwanted, atMs } = await this.#main.call('findUnwanted', ids)
    for (const id of unwanted) this.#approvals.delete(id)
    for (const id of ids) {
      const approval = this.#approvals.get(id)
      if (approval !== undefined) this.#approvals.set(id, { ...approval, ...changes, atMs })
    }
  }
}
