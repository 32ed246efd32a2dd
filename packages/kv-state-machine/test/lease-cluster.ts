/**
 * A fake cluster that runs lease expiry in virtual time. Instead of using Raft, all members share
 * one log, and the test chooses the leader.
 */
import { type Environment, type NodeStatus, RaftError, resolveOptions } from '@coracle/raft-core'
import { warnThrough } from '@coracle/raft-core/internal'
import {
  decodeCommand,
  type KvCommand,
  type KvResult,
  kvStateMachine,
  type KvStateMachine,
} from '../src/index.ts'
import { type LeaseDeadlines, leaseDeadlines } from '../src/maintenance/lease-deadlines.ts'
import {
  type LeaseExpiry,
  leaseExpiry,
  type LeaseExpiryOptions,
} from '../src/maintenance/lease-expiry.ts'
import { apply } from './requests.ts'

export interface FakeCluster extends Disposable {
  /** All committed commands, in order. */
  readonly log: readonly KvCommand[]
  /** The maximum number of concurrent proposals. */
  readonly mostInFlight: number
  /** The limit that each node reports. */
  maxPendingProposals: number
  readonly now: number
  /** The number of running timers. */
  readonly timers: number
  member(id: string): FakeMember
  /** Commits a client's command immediately, even if proposals are blocked or fail. */
  commit(command: KvCommand): KvResult
  /** Elects a member as leader in a new term. Pass null to leave the cluster without a leader. */
  elect(id: string | null): void
  /** Advances the time and runs all timers that are due. */
  pass(ms: number): Promise<void>
  /** Simulates a process pause of `ms` milliseconds, during which no timers fire. */
  freeze(ms: number): Promise<void>
  /**
   * Advances the clock without firing timers. Overdue timers fire on the next call to `pass` or
   * `freeze`.
   */
  jump(ms: number): void
  /** Blocks proposals until `release` is called. */
  hold(): void
  release(): Promise<void>
  /** Makes all proposals fail with this error. Pass null to let them succeed again. */
  failWith(error: Error | null): void
  /** Restarts the member from another member's snapshot. */
  restart(id: string, from: string): Promise<void>
}

export interface FakeMember {
  readonly stateMachine: KvStateMachine
  readonly deadlines: LeaseDeadlines
  readonly expiry: LeaseExpiry
  /** The codes of the member's warnings. */
  readonly warnings: readonly string[]
  /** A hook that runs on every linearizable read, so that a test can delay or fail the read. */
  onRead: (() => Promise<void>) | null
  /** Whether this member is unaware of the latest leader change. */
  isStale: boolean
}

const STEP_MS = 10

export function fakeCluster(ids: readonly string[], electionTimeoutMs: number): FakeCluster {
  return new Cluster(ids, electionTimeoutMs)
}

type Beat = { readonly intervalMs: number; next: number; readonly beat: () => void }

class Cluster implements FakeCluster {
  readonly log: KvCommand[] = []
  mostInFlight = 0
  maxPendingProposals = 10_000
  now = 1_000
  term = 1
  leader: string | null = null
  held: (() => void)[] | null = null
  failure: Error | null = null
  inFlight = 0
  readonly #members = new Map<string, Member>()
  readonly beats = new Set<Beat>()
  readonly electionTimeoutMs: number

  constructor(ids: readonly string[], electionTimeoutMs: number) {
    this.electionTimeoutMs = electionTimeoutMs
    for (const id of ids) this.#members.set(id, new Member(this, id, kvStateMachine()))
    this.elect(ids[0] ?? null)
  }

  readonly environment: Environment = {
    now: () => this.now,
    random: () => 0.5,
    schedule: (turn) => queueMicrotask(turn),
    every: (intervalMs, beat) => {
      const entry = { intervalMs, next: this.now + intervalMs, beat }
      this.beats.add(entry)
      return () => this.beats.delete(entry)
    },
  }

  get timers(): number {
    return this.beats.size
  }

  member(id: string): Member {
    const member = this.#members.get(id)
    if (member === undefined) throw new Error(`no member ${id}`)
    return member
  }

  elect(id: string | null): void {
    this.leader = id
    if (id !== null) this.term += 1
    for (const member of this.#members.values()) member.learn()
  }

  async pass(ms: number): Promise<void> {
    const end = this.now + ms
    await settle()
    while (this.now < end) {
      this.now = Math.min(end, this.now + STEP_MS)
      await this.#beat()
    }
  }

  async freeze(ms: number): Promise<void> {
    await settle()
    this.now += ms
    await this.#beat()
  }

  jump(ms: number): void {
    this.now += ms
  }

  async #beat(): Promise<void> {
    for (const entry of this.beats) {
      if (entry.next > this.now) continue
      entry.next = this.now + entry.intervalMs
      entry.beat()
    }
    await settle()
  }

  commit(command: KvCommand): KvResult {
    this.log.push(command)
    // All members have the same result for a command.
    return [...this.#members.values()].map((member) => apply(member.stateMachine, command))[0]!
  }

  /**
   * Commits a member's proposal. If the leader changes while the proposal is blocked, it is applied
   * only if the caller has not cancelled it.
   */
  async propose(data: Uint8Array, isWanted?: () => boolean): Promise<KvResult> {
    const { term } = this
    this.inFlight += 1
    this.mostInFlight = Math.max(this.mostInFlight, this.inFlight)
    try {
      await new Promise<void>((resolve) => {
        if (this.held === null) resolve()
        else this.held.push(resolve)
      })
      if (this.failure !== null) throw this.failure
      if (term !== this.term && isWanted?.() === false)
        throw new RaftError('PROPOSAL_DROPPED', 'no longer wanted')
      return this.commit(decodeCommand(data))
    } finally {
      this.inFlight -= 1
    }
  }

  hold(): void {
    this.held ??= []
  }

  async release(): Promise<void> {
    const held = this.held ?? []
    this.held = null
    for (const resolve of held) resolve()
    await settle()
  }

  failWith(error: Error | null): void {
    this.failure = error
  }

  async restart(id: string, from: string): Promise<void> {
    this.member(id)[Symbol.dispose]()
    const stateMachine = kvStateMachine()
    await stateMachine.restore(this.member(from).stateMachine.snapshot())
    this.#members.set(id, new Member(this, id, stateMachine))
  }

  [Symbol.dispose](): void {
    for (const member of this.#members.values()) member[Symbol.dispose]()
  }
}

class Member implements FakeMember, Disposable {
  readonly stateMachine: KvStateMachine
  readonly deadlines: LeaseDeadlines
  readonly expiry: LeaseExpiry
  readonly warnings: string[] = []
  onRead: (() => Promise<void>) | null = null
  isStale = false
  readonly #cluster: Cluster
  readonly #id: string
  #status: Pick<NodeStatus, 'role' | 'term'> = { role: 'follower', term: 1 }

  constructor(cluster: Cluster, id: string, stateMachine: KvStateMachine) {
    this.#cluster = cluster
    this.#id = id
    this.stateMachine = stateMachine
    this.learn()
    const { environment, electionTimeoutMs } = cluster
    const report = warnThrough((_, code) => void this.warnings.push(code))
    const options = { node: this.#node(), stateMachine, environment, electionTimeoutMs, report }
    this.deadlines = leaseDeadlines(stateMachine, environment)
    this.expiry = leaseExpiry(options, this.deadlines)
  }

  learn(): void {
    if (this.isStale) return
    const { term, leader } = this.#cluster
    this.#status = { role: leader === this.#id ? 'leader' : 'follower', term }
  }

  #node(): LeaseExpiryOptions['node'] {
    return {
      propose: async (data, options) => {
        const result = await this.#cluster.propose(data, options?.isWanted)
        return { index: 1, term: 1, result }
      },
      read: async () => {
        await this.onRead?.()
        return 1
      },
      status: () => this.#status as NodeStatus,
      reconfigure: async () =>
        resolveOptions({ maxPendingProposals: this.#cluster.maxPendingProposals }),
    }
  }

  [Symbol.dispose](): void {
    this.expiry[Symbol.dispose]()
    this.deadlines[Symbol.dispose]()
  }
}

/** Lets all pending promises settle. */
async function settle(): Promise<void> {
  await new Promise<void>((resolve) => {
    setImmediate(resolve)
  })
}
