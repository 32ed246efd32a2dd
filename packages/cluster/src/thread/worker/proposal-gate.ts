import type { Position, RaftNode, Term, Waiting } from '@coracle/raft-core'
import { succeeds } from '../../member/context.ts'
import type { Lifetime } from '../../member/lifetime.ts'
import type { SentProposal, ToMain } from '../shared/calls.ts'

/**
 * Implements `isWanted`, which only the main thread can call. Its result is valid for one term. In
 * a new term, the node's queue waits until the main thread has checked the proposals again. This
 * preserves their order, and keeps a former leader's lease revocations from reaching its successor.
 */
export class ProposalGate {
  readonly #node: RaftNode
  readonly #main: ToMain
  readonly #lifetime: Lifetime
  /** The term in which each pending proposal was last checked. Unwanted proposals are removed. */
  readonly #wanted = new Map<number, Term>()
  /** The term in which all pending proposals are known to have been checked. */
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
    // Any request wakes the node, which would otherwise wait for its next tick.
    await succeeds(this.#node.reconfigure({}))
  }
}
