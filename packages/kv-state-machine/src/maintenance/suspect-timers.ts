/**
 * Finds the timers of shared leases that may be late: those that this member inherited from before its
 * start, and those whose grants seemed old when it applied them. A suspicion never shortens a timer. It only
 * makes the member ask the others; see `timer-sync.ts`.
 */
import type { Environment, RaftNode } from '@coracle/raft-core'
import type { Lease } from '../commands/types.ts'
import { expiryOf, isUndated } from '../lease/shared-lease-id.ts'
import type { KvStateMachine } from '../machine/contract.ts'
import type { LeaseDeadlines } from './lease-deadlines.ts'

interface Parts {
  readonly node: Pick<RaftNode, 'status'>
  readonly stateMachine: KvStateMachine
  readonly environment: Environment
}

/** An ordinary election delays a grant or an expiry by less than this. */
export const OVERDUE_MS = 5_000
/** A clock skew is forgotten if no grant has shown it for this long. */
const SKEW_LIFETIME_MS = 3_600_000
/** Held calls poll `seemExpired`. This rate limits its scans to a few percent of a core. */
const SCANNED_LEASES_PER_MS = 50

export class SuspectTimers {
  readonly ids: Set<bigint> = new Set()
  /**
   * Whether some of the leases were in this member's own data at its start. Only that is evidence of a
   * restart, rather than of a lag, a late join or a writer's slow clock.
   */
  areInherited: boolean
  readonly #parts: Parts
  readonly #deadlines: LeaseDeadlines
  readonly #start: { readonly nowMs: number; readonly lastIndex: number }
  #hasCaughtUp = false
  /** How far this member's wall clock is ahead of the slowest writer's. Such grants only seem old. */
  #skew = { ms: 0, untilMs: -Infinity }
  /** Until when `seemExpired` stays true without another scan. */
  #seemExpiredUntilMs = -Infinity

  constructor(parts: Parts, deadlines: LeaseDeadlines) {
    const { node, environment, stateMachine } = parts
    this.#parts = parts
    this.#deadlines = deadlines
    this.#start = { nowMs: environment.now(), lastIndex: node.status().lastIndex }
    const leases = stateMachine.currentLeases.values()
    this.areInherited = leases.some(({ id }) => expiryOf(id) !== undefined)
  }

  /** Call for a lease that was just granted or restored. Returns whether its timer is suspect. */
  examine({ id }: Lease): boolean {
    const { node, environment } = this.#parts
    if (isUndated(id)) this.#seemExpiredUntilMs = -Infinity
    if (expiryOf(id) === undefined) return false
    // The end of the log is applied only after the start, once it is known to be committed.
    if (!this.#hasCaughtUp) this.areInherited ||= node.status().appliedIndex < this.#start.lastIndex
    const nowMs = environment.now()
    const lateMs = this.#lateMs(id)
    const isLate = lateMs - this.#skewMs() > Math.min(OVERDUE_MS, nowMs - this.#start.nowMs)
    const isSuspect = isLate || (this.areInherited && !this.#hasCaughtUp)
    if (isSuspect) this.ids.add(id)
    else if (lateMs > OVERDUE_MS) this.#skew.untilMs = nowMs + SKEW_LIFETIME_MS
    return isSuspect
  }

  /** Call after a read barrier. Later grants were not made during this member's downtime. */
  noteCaughtUp(): void {
    this.#hasCaughtUp = true
    if (this.ids.size === 0) this.areInherited = false
  }

  /** Call when a response has corrected the timers, `delayMs` after the request. */
  clear(delayMs: number): void {
    this.ids.clear()
    this.areInherited = false
    // The timers are right if the response was prompt, so any difference from the IDs is clock skew.
    if (delayMs > OVERDUE_MS) return
    const { environment, stateMachine } = this.#parts
    let ms = 0
    for (const { id, remainingTtl } of stateMachine.currentLeases.values()) {
      // A checkpoint of 0 does not say when the lease was due.
      const lateMs = remainingTtl === 0 ? 0 : this.#lateMs(id)
      if (lateMs > OVERDUE_MS) ms = Math.max(ms, lateMs)
    }
    this.#skew = { ms, untilMs: environment.now() + SKEW_LIFETIME_MS }
  }

  /** Whether no suspect timer is late by the wall clock that is `offsetMs` ahead of the monotonic clock. */
  areOnTimeBy(offsetMs: number): boolean {
    const aheadMs = this.#timeOfDay() - this.#parts.environment.now() - offsetMs
    return (
      aheadMs > OVERDUE_MS && [...this.ids].every((id) => this.#lateMs(id) - aheadMs <= OVERDUE_MS)
    )
  }

  /** Whether a suspect lease is overdue by its ID and this member's wall clock, and a response can be expected. */
  seemExpired(): boolean {
    const { environment, stateMachine } = this.#parts
    const nowMs = environment.now()
    if (nowMs < this.#seemExpiredUntilMs) return true
    if (!this.#scanForExpired()) return false
    this.#seemExpiredUntilMs = nowMs + stateMachine.currentLeases.size / SCANNED_LEASES_PER_MS
    return true
  }

  #scanForExpired(): boolean {
    const limit = this.#timeOfDay() - this.#skewMs() - OVERDUE_MS
    let firstOverdue = Infinity
    let lastUndated = -Infinity
    for (const { id, renewal } of this.#parts.stateMachine.currentLeases.values()) {
      if (isUndated(id)) lastUndated = Math.max(lastUndated, renewal)
      else if (this.ids.has(id) && (expiryOf(id) as number) < limit)
        firstOverdue = Math.min(firstOverdue, renewal)
    }
    // A later undated lease shows that the cluster has a member that runs 2.1, or has no wall clock.
    return firstOverdue < Infinity && lastUndated < firstOverdue
  }

  /**
   * Returns how long a timer outlasts the deadline in its ID, or NaN if either is missing. It uses the current
   * wall clock, so that a member's own grants never seem late, and it can respond.
   */
  #lateMs(id: bigint): number {
    const leftMs = (this.#deadlines.get(id)?.deadline ?? NaN) - this.#parts.environment.now()
    return this.#timeOfDay() + leftMs - (expiryOf(id) ?? NaN)
  }

  #skewMs(): number {
    return this.#parts.environment.now() < this.#skew.untilMs ? this.#skew.ms : 0
  }

  #timeOfDay(): number {
    return this.#parts.environment.timeOfDay?.() ?? NaN
  }
}
