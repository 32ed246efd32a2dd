/**
 * Corrects the timers of shared leases after a restart. Timers run on the monotonic clock, so a restarted
 * member's timers have missed its downtime. The deadlines in the lease IDs have not, but one wrong wall
 * clock would make them delete keys early. Comparing clocks does not help: if the writer's clock was
 * behind, all correct clocks agree on a wrong deadline. The rule is therefore:
 *
 * **A restarted member takes the remaining times from a member that kept running. Wall clocks count only
 * if a majority has restarted, and no such member responds.**
 *
 * 1. The restarted member sends a *sync request*: it grants a lease without keys, whose ID contains its
 *    wall-clock time. While that lease exists, the member's timers are *unsynced*.
 * 2. Every member with synced timers responds. It checkpoints their remaining times, which shortens the
 *    timers of all members, and then revokes the requests.
 * 3. If a majority of the voters has sent requests, and an election timeout passes without a response, an
 *    unsynced member responds instead. It checkpoints the deadlines in the IDs, by the latest time that a
 *    majority of the clocks has reached. One clock that is ahead thus has no effect, unless it is the only one.
 *
 * A member of 2.1 applies all these commands, but never responds. An unanswered request expires, and its
 * sender's timers stay late, which is the safe direction.
 */
import type { Environment, RaftNode } from '@coracle/raft-core'
import { sleep } from '@coracle/raft-core/internal'
import { encodeCommand } from '../commands/command-codec.ts'
import type { KvCommand, KvResult, Lease } from '../commands/types.ts'
import { expiryOf, isSharedLease, syncRequestId, syncRequestOf } from '../lease/shared-lease-id.ts'
import type { KvStateMachine } from '../machine/contract.ts'
import type { LeaseDeadlines } from './lease-deadlines.ts'

interface Parts {
  readonly node: Pick<RaftNode<KvResult>, 'propose' | 'read' | 'status'>
  readonly stateMachine: KvStateMachine
  readonly environment: Environment
  readonly electionTimeoutMs: number
}

const REQUEST_TTL = 300
const REQUEST_TTL_MS = REQUEST_TTL * 1_000
/** How long a response is expected, in addition to the election timeout of step 3. */
const RESPONSE_MS = 2_000
const RETRY_MS = 50
const CHECKPOINTS_PER_COMMAND = 1_000

export class TimerSync implements Disposable {
  /** Whether this member has seen a shared lease since its start. */
  hasSharedLeases = false
  readonly #parts: Parts
  readonly #deadlines: LeaseDeadlines
  readonly #start: { readonly nowMs: number; readonly lastIndex: number }
  /** The IDs of all members' open requests. */
  readonly #requests = new Set<bigint>()
  /** The ID of this member's request. It sends only one. */
  #ownRequest: bigint | null = null
  #mustRequest = false
  /**
   * Whether this member's own data had a deadline at the start. Only then is its request evidence of a
   * restart, rather than of a late join or of a writer's slow clock, and only then does its clock count.
   */
  #hasInherited: boolean
  #responseDueMs = Infinity
  #hasWork = false
  #working: Promise<void> | null = null
  readonly #disposed = new AbortController()
  readonly #stopObserving: () => void

  /** Must be created after `deadlines`, so that a lease has a timer when this class sees it. */
  constructor(parts: Parts, deadlines: LeaseDeadlines) {
    const { node, environment, stateMachine } = parts
    this.#parts = parts
    this.#deadlines = deadlines
    this.#start = { nowMs: environment.now(), lastIndex: node.status().lastIndex }
    this.#hasInherited = this.#datedLeases().length > 0
    const restored = (): void => {
      this.#requests.clear()
      for (const lease of stateMachine.currentLeases.values()) this.#noteLease(lease)
    }
    restored()
    this.#stopObserving = stateMachine.followLeases({
      renewed: (lease) => this.#noteLease(lease),
      checkpointed() {},
      ended: (id) => this.#requests.delete(id),
      restored,
    })
  }

  /** Whether this member's timers are unsynced, and are likely to be corrected soon. */
  get expectsResponse(): boolean {
    if (this.#disposed.signal.aborted || !this.#isUnsynced()) return false
    return this.#parts.environment.now() < this.#responseDueMs
  }

  #isUnsynced(): boolean {
    return this.#mustRequest || (this.#ownRequest !== null && this.#requests.has(this.#ownRequest))
  }

  #noteLease(lease: Lease): void {
    if (!isSharedLease(lease.id)) return
    this.hasSharedLeases = true
    if (syncRequestOf(lease.id) !== undefined) this.#requests.add(lease.id)
    else if (this.#isFirstLateTimer(lease)) this.#mustRequest = true
    else return
    this.#hasWork = true
    if (this.#working === null) this.#working = this.#work()
  }

  /** Whether this is the first lease that seems to be older than this process. */
  #isFirstLateTimer({ id, ttl }: Lease): boolean {
    const { node, environment } = this.#parts
    const expiresAt = expiryOf(id)
    if (expiresAt === undefined || this.#mustRequest || this.#ownRequest !== null) return false
    // The end of the log is applied only after the start, once it is known to be committed.
    this.#hasInherited ||= node.status().appliedIndex < this.#start.lastIndex
    // By the current wall clock, so that a member's own grants never seem old, and it can respond.
    const ageMs = (environment.timeOfDay?.() ?? NaN) - (expiresAt - ttl * 1_000)
    return this.#hasInherited || ageMs > environment.now() - this.#start.nowMs
  }

  async #work(): Promise<void> {
    const { signal } = this.#disposed
    while (this.#hasWork && !signal.aborted) {
      this.#hasWork = false
      // A failed request is retried, and the node reports the cause itself.
      if (await this.#requestAndRespond().catch(() => false)) continue
      this.#hasWork = true
      await sleep(this.#parts.environment, RETRY_MS, signal)
    }
    this.#working = null
  }

  /** Returns false if it must be called again, even without a new request. */
  async #requestAndRespond(): Promise<boolean> {
    // A member that is catching up knows neither all leases, nor which requests are still open.
    await this.#parts.node.read()
    if (this.#mustRequest) await this.#request()
    const requests = [...this.#requests]
    if (requests.length === 0) return true
    const wallClock = this.#isUnsynced() ? this.#majorityClock() : null
    if (wallClock === 'no majority') return true
    if (wallClock === 'too early') return false
    await this.#checkpoint(wallClock)
    await revokeLeases(this.#parts, requests)
    return true
  }

  async #request(): Promise<void> {
    const { node, environment, electionTimeoutMs } = this.#parts
    const dueMs = environment.now() + electionTimeoutMs + RESPONSE_MS
    this.#responseDueMs = Math.min(this.#responseDueMs, dueMs)
    const status = node.status()
    const position = status.membership.voters.indexOf(status.id)
    const id = syncRequestId({
      expiresAt: (environment.timeOfDay?.() ?? NaN) + REQUEST_TTL_MS,
      voter: this.#hasInherited && position >= 0 ? position : null,
    })
    this.#ownRequest = id
    await propose(this.#parts, { type: 'lease-grant', request: { id, ttl: REQUEST_TTL } })
    this.#mustRequest = false
  }

  /**
   * Returns the offset from this member's monotonic clock to the time that a majority of the wall clocks
   * has reached. Replication delays only lower it.
   */
  #majorityClock(): { readonly offsetMs: number } | 'no majority' | 'too early' {
    const { node, environment, stateMachine, electionTimeoutMs } = this.#parts
    const { voters, peers } = node.status().membership
    // An earlier request may be from before the outage. The first member to send one sees all the others.
    const first = stateMachine.lease(this.#ownRequest ?? 0n)?.renewal ?? Infinity
    const offsets = new Map<number, number>()
    let lastRequestMs = -Infinity
    for (const id of this.#requests) {
      const { expiresAt = NaN, voter = null } = syncRequestOf(id) ?? {}
      const timer = this.#deadlines.get(id)
      if (voter === null || timer === null || timer.lease.renewal < first) continue
      offsets.set(voter, expiresAt - timer.deadline)
      lastRequestMs = Math.max(lastRequestMs, timer.deadline - REQUEST_TTL_MS)
    }
    const offsetMs = [...offsets.values()].sort((a, b) => b - a)[Math.floor(voters.length / 2)]
    if (offsetMs === undefined) return 'no majority'
    // A member that has sent no request may be about to respond.
    const mayRespond = offsets.size < peers.length
    if (mayRespond && environment.now() - lastRequestMs < electionTimeoutMs) return 'too early'
    return { offsetMs }
  }

  /** Checkpoints this member's timers, or the deadlines by `wallClock` if those are earlier. */
  async #checkpoint(wallClock: { readonly offsetMs: number } | null): Promise<void> {
    const leases = this.#datedLeases()
    while (leases.length > 0) {
      const nowMs = this.#parts.environment.now()
      const checkpoints = leases.splice(-CHECKPOINTS_PER_COMMAND).map(({ id, renewal }) => {
        const byTimer = this.#deadlines.get(id)?.deadline ?? Infinity
        const byId = wallClock === null ? Infinity : (expiryOf(id) as number) - wallClock.offsetMs
        const seconds = Math.ceil((Math.min(byTimer, byId) - nowMs) / 1_000)
        return { id, renewal, remainingTtl: Math.max(0, seconds) }
      })
      // A lease that has ended since the first batch has no timer.
      const request = { checkpoints: checkpoints.filter((each) => each.remainingTtl < Infinity) }
      await propose(this.#parts, { type: 'lease-checkpoint', request })
    }
  }

  #datedLeases(): Lease[] {
    const { currentLeases } = this.#parts.stateMachine
    return currentLeases.values().filter(({ id }) => expiryOf(id) !== undefined)
  }

  [Symbol.dispose](): void {
    this.#disposed.abort()
    this.#stopObserving()
  }
}

/** Revokes those of the leases that still exist. Any member can call it. */
export async function revokeLeases(parts: Parts, ids: readonly bigint[]): Promise<void> {
  const leases = ids.flatMap((id) => parts.stateMachine.lease(id) ?? [])
  await Promise.all(
    leases.map(({ id, renewal }) =>
      propose(parts, { type: 'lease-revoke', request: { id, renewal } }),
    ),
  )
}

function propose({ node }: Parts, command: KvCommand): Promise<unknown> {
  return node.propose(encodeCommand(command))
}
