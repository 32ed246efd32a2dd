/** The leader and the term as this member knows them, cached so that requests need not query the node. */
import type { Environment, NodeId, NodeStatus, Term } from '@coracle/raft-core'
import type { EtcdNode } from '../options/node.ts'

export interface Leadership extends AsyncDisposable {
  readonly term: Term
  readonly leader: NodeId | null
  /** There is no leader, and not only for the moment that an election takes. */
  readonly isLeaderless: boolean
  /** This member is a learner. */
  readonly learner: boolean
  /** The number of leader changes that were observed; a member elected again in a new term counts as one. */
  readonly changes: number
  /** The last of them, the newest first. */
  readonly recentChanges: readonly LeaderChange[]
  /** Updates the cache from a newer status, so that no response contains an outdated term. */
  observe(status: NodeStatus): void
}

interface LeaderChange {
  readonly leader: NodeId
  readonly term: Term
  /** By the clock of the environment. */
  readonly at: number
}

type Clock = Pick<Environment, 'now'>

const MAX_RECENT_CHANGES = 20

/**
 * Observes `node` until disposal or until the node stops. An election takes a few round trips and disk
 * writes, for which the operator has allowed in `electionTimeoutMs`. So it gets that long.
 */
export function followLeadership(
  node: EtcdNode,
  clock: Clock,
  electionTimeoutMs: number,
): Leadership {
  return new LeadershipCache(node, clock, electionTimeoutMs)
}

class LeadershipCache implements Leadership {
  term: Term = 0
  leader: NodeId | null = null
  learner = false
  changes = 0
  readonly recentChanges: LeaderChange[] = []
  #electingUntil = Number.NEGATIVE_INFINITY
  readonly #clock: Clock
  readonly #electionTimeoutMs: number
  readonly #stop = new AbortController()
  readonly #following: Promise<void>

  constructor(node: EtcdNode, clock: Clock, electionTimeoutMs: number) {
    this.#clock = clock
    this.#electionTimeoutMs = electionTimeoutMs
    this.observe(node.status())
    this.#following = this.#follow(node)
  }

  get isLeaderless(): boolean {
    return this.leader === null && this.#clock.now() >= this.#electingUntil
  }

  observe(status: NodeStatus): void {
    if (status.term < this.term) return
    // A member that is cut off loses its leader by a timeout, and hears of no new term.
    const isElecting = status.isLeaderDown === true || status.term > this.term
    if (this.leader !== null && status.leader === null)
      this.#electingUntil = isElecting ? this.#clock.now() + this.#electionTimeoutMs : -Infinity
    this.term = status.term
    this.leader = status.leader
    this.learner = status.membership.learners.includes(status.id)
    const { leader, term } = status
    const [last] = this.recentChanges
    if (leader === null || (leader === last?.leader && term === last.term)) return
    this.recentChanges.unshift({ leader, term, at: this.#clock.now() })
    this.recentChanges.splice(MAX_RECENT_CHANGES)
    this.changes += 1
  }

  /** The watch ends or fails when the node stops. Requests to the node then fail with the reason. */
  async #follow(node: EtcdNode): Promise<void> {
    try {
      for await (const status of node.watch({ signal: this.#stop.signal })) this.observe(status)
    } catch {
      // Requests report the reason.
    }
    this.leader = null
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort()
    await this.#following
  }
}
