/** Caches the current leader and term, so that requests need not query the node. */
import type { Environment, NodeId, NodeStatus, Term } from '@coracle/raft-core'
import type { EtcdNode } from '../options/node.ts'

export interface Leadership extends AsyncDisposable {
  /** The term of the last applied entry, which responses report as the Raft term. */
  readonly appliedTerm: Term
  readonly leader: NodeId | null
  /**
   * Whether there is no leader. Stays false for a short grace period after startup, and while
   * an election is in progress.
   */
  readonly isLeaderless: boolean
  /** True if this member is a learner. */
  readonly learner: boolean
  /** The number of observed leader changes, including re-elections in a new term. */
  readonly changes: number
  /** Recent leader changes, newest first. */
  readonly recentChanges: readonly LeaderChange[]
  /** Updates the cache from a newer status, so that no response contains an outdated term. */
  observe(status: NodeStatus): void
}

interface LeaderChange {
  readonly leader: NodeId
  readonly term: Term
  /** Timestamp from `Environment.now`. */
  readonly at: number
}

type Clock = Pick<Environment, 'now'>

const MAX_RECENT_CHANGES = 20

/**
 * Tracks the current leader until disposed or until the node stops. When an election starts, it
 * waits `electionTimeoutMs` before reporting that there is no leader, so that a normal election
 * does not fail requests.
 */
export function followLeadership(
  node: EtcdNode,
  clock: Clock,
  electionTimeoutMs: number,
): Leadership {
  return new LeadershipCache(node, clock, electionTimeoutMs)
}

/**
 * Whether this member leads and has applied its entire log, which includes every entry that was
 * committed before or during its term.
 */
export function isIdleLeader({ role, appliedIndex, lastIndex }: NodeStatus): boolean {
  return role === 'leader' && appliedIndex === lastIndex
}

class LeadershipCache implements Leadership {
  leader: NodeId | null = null
  learner = false
  changes = 0
  readonly recentChanges: LeaderChange[] = []
  #term: Term = 0
  #appliedTerm: Term = 0
  #electingUntil: number
  readonly #node: EtcdNode
  readonly #clock: Clock
  readonly #electionTimeoutMs: number
  readonly #stop = new AbortController()
  readonly #following: Promise<void>

  constructor(node: EtcdNode, clock: Clock, electionTimeoutMs: number) {
    this.#node = node
    this.#clock = clock
    this.#electionTimeoutMs = electionTimeoutMs
    // A member that has just started has not heard from the leader yet, although there may be one.
    this.#electingUntil = clock.now() + electionTimeoutMs
    this.observe(node.status())
    this.#following = this.#follow()
  }

  get appliedTerm(): Term {
    // The node does not announce applied entries, so query it until it has applied an entry of the
    // current term.
    if (this.#appliedTerm < this.#term) this.#observeAppliedTerm(this.#node.status())
    return this.#appliedTerm
  }

  get isLeaderless(): boolean {
    return this.leader === null && this.#clock.now() >= this.#electingUntil
  }

  observe(status: NodeStatus): void {
    if (status.term < this.#term) return
    // Start the grace period only if an election is likely, because the leader is known to be down
    // or the term has increased. Otherwise this member is probably partitioned, and reports "no
    // leader" immediately.
    const isElecting = status.isLeaderDown === true || status.term > this.#term
    if (this.leader !== null && status.leader === null)
      this.#electingUntil = isElecting ? this.#clock.now() + this.#electionTimeoutMs : -Infinity
    this.#term = status.term
    this.#observeAppliedTerm(status)
    this.leader = status.leader
    this.learner = status.membership.learners.includes(status.id)
    const { leader, term } = status
    const [last] = this.recentChanges
    if (leader === null || (leader === last?.leader && term === last.term)) return
    this.recentChanges.unshift({ leader, term, at: this.#clock.now() })
    this.recentChanges.splice(MAX_RECENT_CHANGES)
    this.changes += 1
  }

  #observeAppliedTerm({ appliedTerm }: NodeStatus): void {
    this.#appliedTerm = Math.max(this.#appliedTerm, appliedTerm)
  }

  /** Applies status updates until the node stops. */
  async #follow(): Promise<void> {
    try {
      for await (const status of this.#node.watch({ signal: this.#stop.signal }))
        this.observe(status)
    } catch {
      // The node has failed. Later requests will report the error.
    }
    this.leader = null
    this.#electingUntil = -Infinity
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort()
    await this.#following
  }
}
