import type { Position, RaftNode, Term, Waiting } from '@coracle/raft-core'
import { succeeds } from '../../member/context.ts'
import type { Lifetime } from '../../member/lifetime.ts'
import type { SentProposal, ToMain } from '../shared/calls.ts'

/**
 * Implements proposal cancellation across threads. A proposal's `isWanted` callback can run only on
 * the main thread, so the worker caches its result for the current term.
 *
 * After a term change, the callbacks run again. This lets a former leader cancel commands, such as
 * lease revocations, before they are forwarded to the new leader. All queued proposals wait for the
 * callbacks, to preserve proposal order.
 */
export class ProposalGate {
  readonly #node: RaftNode
  readonly #main: ToMain
  readonly #lifetime: Lifetime
  /**
   * Maps each pending proposal to the term in which its `isWanted` callback last returned true.
   * Cancelled proposals are removed.
   */
  readonly #wanted = new Map<number, Term>()
  /**
   * The term for which all pending proposals have passed their cancellation checks. Null if a check
   * may still be needed.
   */
  #openIn: Term | null = null
  #isChecking = false

  constructor(node: RaftNode, main: ToMain, lifetime: Lifetime) {
    this.#node = node
    this.#main = main
    this.#lifetime = lifetime
  }

  async propose({ id, command, wantedIn }: SentProposal, waiting: Waiting): Promise<Position> {
    if (wantedIn === null) return await this.#node.propose(command, waiting)
    if (wantedIn !== this.#openIn) this.#openIn = null
    this.#wanted.set(id, wantedIn)
    try {
      return await this.#node.propose(command, { ...waiting, isWanted: () => this.#wanted.has(id) })
    } finally {
      this.#wanted.delete(id)
    }
  }

  isOpen(term: Term): boolean {
    if (term === this.#openIn) return true
    if (this.#isChecking) return false
    const unchecked = [...this.#wanted].filter(([, at]) => at !== term).map(([id]) => id)
    this.#openIn = unchecked.length === 0 ? term : null
    if (unchecked.length > 0) this.#lifetime.spawn(this.#check(unchecked, term))
    return unchecked.length === 0
  }

  async #check(ids: readonly number[], term: Term): Promise<void> {
    this.#isChecking = true
    for (const id of await this.#main.call('findUnwanted', ids)) this.#wanted.delete(id)
    for (const id of ids) if (this.#wanted.has(id)) this.#wanted.set(id, term)
    this.#isChecking = false
    // Wake the node with a no-op request, so that it sends the proposals without waiting for the
    // next tick.
    await succeeds(this.#node.reconfigure({}))
  }
}
