/**
 * Corrects the timers of shared leases after a restart or a lag. Timers run on the monotonic clock, and start
 * when a member applies a grant, so they miss that member's downtime. The deadlines in the lease IDs do not, but
 * one wrong wall clock would make them delete keys early. Comparing clocks does not help: if the writer's
 * clock was behind, all correct clocks agree on a wrong deadline. The rule is therefore:
 *
 * **A member takes the remaining times from one whose timers are right. Wall clocks count only if a
 * majority has restarted, and no such member responds.**
 *
 * 1. A member with [suspect timers](./suspect-timers.ts) is *unsynced*. It sends a *sync request*: it grants a
 *    lease without keys, whose ID contains its wall-clock time. It sends another if that lease expires.
 * 2. Every synced member responds. It checkpoints its timers, which shortens those of all members. It then
 *    checkpoints the requests to 0, which an expiry never does, and revokes them.
 * 3. If a majority of the voters has restarted, and an election timeout passes without a response, an
 *    unsynced member responds instead. For its suspect timers, it checkpoints the deadlines in the IDs, by the
 *    latest time that a majority of the clocks has reached. One clock that is ahead thus has no effect, unless
 *    it is the only one. A member that has only lagged goes first, because it can vouch for its other timers.
 * 4. If half of the voters have only lagged, no majority has restarted, and the writer's clock may be behind.
 *    They respond as in step 2. So does a member whose timers are right by the clock in a restarted member's
 *    request: that member wrote with a slow clock, and cannot respond itself.
 *
 * A member of 2.1 applies all these commands, but never responds. Timers then stay late, which is the safe direction.
 */
import { type Environment, RaftError, type RaftNode } from '@coracle/raft-core'
import { type SafeWarn, sleep } from '@coracle/raft-core/internal'
import { encodeCommand } from '../commands/command-codec.ts'
import type { KvCommand, KvResult, Lease } from '../commands/types.ts'
import { expiryOf, isSharedLease, syncRequestId, syncRequestOf } from '../lease/shared-lease-id.ts'
import type { SyncRequest } from '../lease/shared-lease-id.ts'
import type { KvStateMachine } from '../machine/contract.ts'
import type { LeaseDeadlines } from './lease-deadlines.ts'
import { checkpointsPerCommand } from './lease-expiry.ts'
import { SuspectTimers } from './suspect-timers.ts'

interface Parts {
  readonly node: Pick<RaftNode<KvResult>, 'propose' | 'read' | 'status' | 'maxCommandBytes'>
  readonly stateMachine: KvStateMachine
  readonly environment: Environment
  readonly electionTimeoutMs: number
  readonly report: SafeWarn
}

/** The offset from this member's monotonic clock to the time of day. */
interface WallClock {
  readonly offsetMs: number
}

const REQUEST_TTL = 300
const REQUEST_TTL_MS = REQUEST_TTL * 1_000
/** Every request causes a checkpoint of all leases. */
const REQUEST_INTERVAL_MS = 1_000
/** How long a response is expected, in addition to the election timeout of step 3. */
const RESPONSE_MS = 2_000
/** How long calls wait for a response while keys seem expired. Peers may be replaying their logs, or never respond. */
const MAX_WAIT_MS = 60_000
const RETRY_MS = 50
const BACKOFF_MS = 10_000
const TRANSIENT = new Set(['NOT_LEADER', 'PROPOSAL_DROPPED', 'OUTCOME_UNKNOWN', 'UNAVAILABLE'])

export class TimerSync implements Disposable {
  /** Whether this member has seen a shared lease since its start. */
  hasSharedLeases = false
  readonly #parts: Parts
  readonly #deadlines: LeaseDeadlines
  readonly #suspects: SuspectTimers
  /** All members' open requests, in log order. */
  readonly #requests = new Map<bigint, SyncRequest>()
  /** This member's latest request. */
  #own = { id: 0n, sentAtMs: -Infinity }
  /** When this member first tried to send a request, since it was last synced. */
  #waitingSinceMs = Infinity
  /** The newest request when this member last checkpointed its timers without responding. */
  #sharedFor: bigint | undefined
  #hasWarned = false
  #hasWork = false
  #working: Promise<void> | null = null
  readonly #disposed = new AbortController()
  readonly #stopObserving: () => void

  /** Must be created after `deadlines`, so that a lease has a timer when this class sees it. */
  constructor(parts: Parts, deadlines: LeaseDeadlines) {
    const { stateMachine } = parts
    this.#parts = parts
    this.#deadlines = deadlines
    this.#suspects = new SuspectTimers(parts, deadlines)
    const restored = (): void => {
      for (const id of [...this.#requests.keys(), ...this.#suspects.ids])
        if (stateMachine.lease(id) === null) this.#noteEnd(id)
      for (const lease of stateMachine.currentLeases.values()) this.#noteLease(lease)
    }
    restored()
    this.#stopObserving = stateMachine.followLeases({
      renewed: (lease) => this.#noteLease(lease),
      checkpointed: (lease) => this.#noteCheckpoint(lease),
      ended: (id) => this.#noteEnd(id),
      restored,
    })
  }

  /** Whether calls that read keys should wait for this member's timers to be corrected. */
  get expectsResponse(): boolean {
    if (this.#disposed.signal.aborted || this.#isSynced()) return false
    const waitedMs = this.#parts.environment.now() - this.#waitingSinceMs
    return waitedMs < this.#responseMs() || (waitedMs < MAX_WAIT_MS && this.#suspects.seemExpired())
  }

  #isSynced(): boolean {
    return this.#suspects.ids.size === 0
  }

  #responseMs(): number {
    return this.#parts.electionTimeoutMs + RESPONSE_MS
  }

  #noteLease(lease: Lease): void {
    if (!isSharedLease(lease.id)) return
    this.hasSharedLeases = true
    const request = syncRequestOf(lease.id)
    // A client of the etcd API may have chosen such an ID before the range was reserved.
    const isPlausible =
      lease.ttl === REQUEST_TTL && this.#parts.stateMachine.countKeysOfLease(lease.id) === 0
    if (request !== undefined && isPlausible) this.#requests.set(lease.id, request)
    else if (!this.#suspects.examine(lease)) return
    this.#wake()
  }

  #noteCheckpoint({ id, remainingTtl }: Lease): void {
    if (remainingTtl > 0 || !this.#requests.delete(id) || id !== this.#own.id) return
    this.#suspects.clear(this.#parts.environment.now() - this.#own.sentAtMs)
    this.#stopWaiting()
  }

  #noteEnd(id: bigint): void {
    this.#requests.delete(id)
    const wasSuspect = this.#suspects.ids.delete(id)
    if (wasSuspect && this.#isSynced()) this.#stopWaiting()
    // A member can respond once its last suspect lease has ended. An expired request must be repeated.
    if (this.#isSynced() ? wasSuspect : id === this.#own.id) this.#wake()
  }

  #stopWaiting(): void {
    this.#waitingSinceMs = Infinity
    this.#hasWarned = false
  }

  #wake(): void {
    this.#hasWork = true
    if (this.#working === null) this.#working = this.#work()
  }

  async #work(): Promise<void> {
    const { node, environment } = this.#parts
    const { signal } = this.#disposed
    while (this.#hasWork && !signal.aborted) {
      this.#hasWork = false
      try {
        // A member that is catching up knows neither all leases, nor which requests are still open.
        await node.read()
        this.#suspects.noteCaughtUp()
        await this.#requestAndRespond()
      } catch (error) {
        this.#hasWork = true
        await sleep(environment, this.#noteFailure(error), signal)
      }
    }
    this.#working = null
  }

  /** Returns when only a change of the leases can cause more work. */
  async #requestAndRespond(): Promise<void> {
    const { environment } = this.#parts
    const { signal } = this.#disposed
    // The first pass is unconditional, because a suspect grant may arrive during every read barrier.
    do {
      if (!this.#isSynced())
        this.#waitingSinceMs = Math.min(this.#waitingSinceMs, environment.now())
      if (this.#mayRequest()) await this.#request()
      const source = this.#isSynced() ? 'timers' : this.#fallback()
      if (source !== null) return await this.#respond(source)
      const isLate = this.#warnIfLate()
      // Only another request can help now. The timers of a lagged member are still better than inherited ones.
      if (isLate && this.#requests.has(this.#own.id) && this.#majorityClock() === null)
        return this.#suspects.areInherited ? undefined : await this.#shareTimers()
      await sleep(environment, RETRY_MS, signal)
    } while (!this.#hasWork && !signal.aborted)
  }

  #mayRequest(): boolean {
    if (this.#isSynced() || this.#requests.has(this.#own.id)) return false
    if (this.#parts.environment.now() - this.#own.sentAtMs >= REQUEST_INTERVAL_MS) return true
    // Restarted members must learn that this one goes first.
    return [...this.#requests.values()].some(({ hasRestarted }) => hasRestarted)
  }

  async #request(): Promise<void> {
    const { node, environment } = this.#parts
    const status = node.status()
    const position = status.membership.voters.indexOf(status.id)
    const id = syncRequestId({
      expiresAt: (environment.timeOfDay?.() ?? NaN) + REQUEST_TTL_MS,
      voter: position >= 0 ? position : null,
      hasRestarted: this.#suspects.areInherited,
    })
    this.#own = { id, sentAtMs: environment.now() }
    try {
      await propose(this.#parts, { type: 'lease-grant', request: { id, ttl: REQUEST_TTL } })
    } catch (error) {
      this.#own.sentAtMs = -Infinity
      throw error
    }
  }

  /** Returns the source from which this unsynced member may respond now, by step 3 or 4. */
  #fallback(): WallClock | 'timers' | null {
    const { node, environment } = this.#parts
    const clock = this.#majorityClock()
    if (clock !== null) return environment.now() >= clock.usableAtMs ? clock : null
    if (this.#suspects.areInherited) return null
    const lagged = new Set<number>()
    for (const [id, { expiresAt, voter, hasRestarted }] of this.#requests) {
      if (voter === null) continue
      const offsetMs = expiresAt - (this.#deadlines.get(id)?.deadline ?? NaN)
      if (!hasRestarted) lagged.add(voter)
      else if (this.#suspects.areOnTimeBy(offsetMs)) return 'timers'
    }
    return lagged.size >= node.status().membership.voters.length / 2 ? 'timers' : null
  }

  /** Returns the time that a majority of restarted voters has reached. Replication delays only lower it. */
  #majorityClock(): (WallClock & { readonly usableAtMs: number }) | null {
    const { node, stateMachine, electionTimeoutMs } = this.#parts
    const { voters, peers } = node.status().membership
    const { areInherited } = this.#suspects
    // An earlier request may be from before the outage. The first member to send one sees all the others.
    const first = areInherited ? (stateMachine.lease(this.#own.id)?.renewal ?? Infinity) : 0
    const offsets = new Map<number, number>()
    let lastRequestMs = -Infinity
    let waitMs = electionTimeoutMs
    for (const [id, { expiresAt, voter, hasRestarted }] of this.#requests) {
      if (areInherited && !hasRestarted) waitMs = 2 * electionTimeoutMs
      const timer = this.#deadlines.get(id)
      if (voter === null || !hasRestarted || timer === null || timer.lease.renewal < first) continue
      offsets.set(voter, expiresAt - timer.deadline)
      lastRequestMs = Math.max(lastRequestMs, timer.deadline - REQUEST_TTL_MS)
    }
    const offsetMs = [...offsets.values()].sort((a, b) => b - a)[Math.floor(voters.length / 2)]
    if (offsetMs === undefined) return null
    // A member that has not restarted may be about to respond.
    return {
      offsetMs,
      usableAtMs: offsets.size < peers.length ? lastRequestMs + waitMs : -Infinity,
    }
  }

  /** Checkpoints once for each request, and not for each suspect grant. */
  async #shareTimers(): Promise<void> {
    const newest = [...this.#requests.keys()].at(-1)
    if (newest !== this.#sharedFor) await this.#checkpoint('timers', [])
    this.#sharedFor = newest
  }

  async #respond(source: WallClock | 'timers'): Promise<void> {
    const requests = [...this.#requests.keys()]
    if (requests.length === 0) return
    await this.#checkpoint(source, requests)
    await revokeLeases(this.#parts, requests)
  }

  async #checkpoint(source: WallClock | 'timers', requests: readonly bigint[]): Promise<void> {
    const { node, environment, stateMachine } = this.#parts
    const suspects = new Set(this.#suspects.ids)
    const deadlineOf = (id: bigint): number => {
      const expiresAt = expiryOf(id)
      if (expiresAt === undefined) return -Infinity
      const byId = source !== 'timers' && suspects.has(id) ? expiresAt - source.offsetMs : Infinity
      return Math.min(byId, this.#deadlines.get(id)?.deadline ?? Infinity)
    }
    // The requests come last, because their checkpoints complete the response.
    const dated = [...stateMachine.currentLeases.keys()].filter((id) => expiryOf(id) !== undefined)
    const ids = [...dated, ...requests]
    const count = checkpointsPerCommand(node)
    for (let at = 0; at < ids.length; at += count) {
      const nowMs = environment.now()
      const leases = ids.slice(at, at + count).flatMap((id) => stateMachine.lease(id) ?? [])
      const checkpoints = leases.map(({ id, renewal }) => {
        const remainingTtl = Math.max(0, Math.ceil((deadlineOf(id) - nowMs) / 1_000))
        return { id, renewal, remainingTtl }
      })
      await propose(this.#parts, { type: 'lease-checkpoint', request: { checkpoints } })
    }
  }

  #warnIfLate(): boolean {
    const isLate = this.#parts.environment.now() - this.#waitingSinceMs >= this.#responseMs()
    if (isLate)
      this.#warn(
        'no other member has confirmed them: start all voters, and upgrade any that run 2.1',
      )
    return isLate
  }

  /** Returns the delay before the retry. The node itself reports why it has stopped, or is unavailable. */
  #noteFailure(error: unknown): number {
    const code = error instanceof RaftError ? error.code : ''
    if (code === 'STOPPED' || code === 'REMOVED') return BACKOFF_MS
    if (TRANSIENT.has(code)) this.#warnIfLate()
    else this.#warn(`correcting them failed, and will be retried: ${String(error)}`)
    return TRANSIENT.has(code) ? RETRY_MS : BACKOFF_MS
  }

  #warn(why: string): void {
    if (this.#hasWarned) return
    this.#hasWarned = true
    this.#parts.report(
      `keys with a ttl may be readable after their deadlines. A restart or a lag can delay a member's timers, and ${why}`,
      'LATE_EXPIRY',
    )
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

/** Throws if the command fails, unless another member has just granted or revoked the same lease. */
async function propose({ node }: Parts, command: KvCommand): Promise<void> {
  const { result } = await node.propose(encodeCommand(command))
  if (result.type === 'failure' && !['LEASE_EXISTS', 'LEASE_NOT_FOUND'].includes(result.code))
    throw new Error(`${command.type} failed with ${result.code}`)
}
