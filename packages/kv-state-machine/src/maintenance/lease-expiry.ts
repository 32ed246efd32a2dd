/**
 * Lease expiry: the leader revokes leases that have expired and writes checkpoints of the remaining
 * time of the others (the lessor in etcd).
 *
 * It checks the deadlines several times a second by its monotonic clock and proposes revocations and
 * checkpoints. Each names the renewal that it is based on, so that the log decides: a lease that was
 * renewed before its revocation is applied stays. A client whose renewal was acknowledged therefore
 * never loses the lease early.
 */
import type { Environment, RaftNode, Term } from '@coracle/raft-core'
import { encodeCommand } from '../commands/command-codec.ts'
import type { KvCommand, KvResult, LeaseCheckpoint } from '../commands/types.ts'
import type { KvStateMachine } from '../machine/contract.ts'
import { isLeaseHeld, migrationOf } from '../migration/migration-state.ts'
import { type DueQueue, dueQueue } from './due-queue.ts'
import type { LeaseDeadlines, TimedLease } from './lease-deadlines.ts'

export interface LeaseExpiryOptions {
  readonly node: Pick<RaftNode<KvResult>, 'propose' | 'read' | 'status'>
  readonly stateMachine: KvStateMachine
  readonly environment: Environment
  readonly electionTimeoutMs: number
}

/** In seconds. etcd's limit, with which the nanoseconds of a lease fit into 63 bits. */
export const MAX_LEASE_TTL = 9_000_000_000

/** In seconds. As in etcd, a lease must outlive a leader election, or its client could not renew it. */
export function minLeaseTtl(electionTimeoutMs: number): number {
  return Math.ceil((1.5 * electionTimeoutMs) / 1_000)
}

/** The interval between checks. TTLs are in seconds. */
const CHECK_INTERVAL_MS = 200
/** etcd's rate limit for revocations, so that many simultaneous expiries do not delay other requests. */
const REVOKES_PER_SECOND = 1_000
const REVOKES_IN_FLIGHT = 16
const REVOKES_PER_CHECK = (REVOKES_PER_SECOND * CHECK_INTERVAL_MS) / 1_000
const CHECKPOINTS_PER_CHECK = 1_000
/**
 * A checkpoint is written when half of the remaining time has passed, but not more often than every 5
 * s, and at least every 5 minutes. Clients renew earlier, so most leases never need one.
 */
const MIN_CHECKPOINT_MS = 5_000
const MAX_CHECKPOINT_MS = 300_000

export interface LeaseExpiry extends Disposable {
  /** The number of expired leases that were revoked. */
  readonly expired: number
}

/** Expires leases whenever the node leads, until disposal. */
export function leaseExpiry(options: LeaseExpiryOptions, deadlines: LeaseDeadlines): LeaseExpiry {
  return new LeaderExpiry(options, deadlines)
}

/** The next checkpoint of a lease, and the renewal that it is based on. */
interface Schedule {
  readonly renewal: number
  readonly checkpointAt: number
}

interface Work {
  readonly expired: readonly TimedLease[]
  readonly checkpoints: readonly LeaseCheckpoint[]
}

class LeaderExpiry implements LeaseExpiry {
  expired = 0
  readonly #options: LeaseExpiryOptions
  readonly #deadlines: LeaseDeadlines
  readonly #queue: DueQueue = dueQueue()
  readonly #schedules = new Map<bigint, Schedule>()
  readonly #undo: readonly (() => void)[]
  /** The term in which this member leads and for which the queue is filled; null if it does not lead. */
  #term: Term | null = null
  #lastCheck: number
  #wasMigrating = false
  #running: Promise<void> | null = null
  #isClosed = false

  constructor(options: LeaseExpiryOptions, deadlines: LeaseDeadlines) {
    const { environment, stateMachine } = options
    this.#options = options
    this.#deadlines = deadlines
    this.#lastCheck = environment.now()
    this.#undo = [
      environment.every(CHECK_INTERVAL_MS, () => this.#check()),
      stateMachine.followLeases({
        // If the lease is in the queue already, its renewal is noticed when it is due.
        renewed: ({ id }) => {
          if (this.#term !== null && !this.#schedules.has(id)) this.#schedule(id)
        },
        checkpointed: ({ id }) => {
          if (this.#schedules.has(id)) this.#schedule(id)
        },
        ended: (id) => this.#unschedule(id),
        restored: () => this.#scheduleAll(),
      }),
    ]
  }

  #check(): void {
    const now = this.#options.environment.now()
    // A check that is slightly late does not count as a pause, however short the election timeout.
    const pauseMs = Math.max(this.#options.electionTimeoutMs, 2 * CHECK_INTERVAL_MS)
    const wasPaused = now - this.#lastCheck > pauseMs
    this.#lastCheck = now
    const { node, stateMachine } = this.#options
    const { role, term } = node.status()
    if (role !== 'leader') return this.#stopLeading()
    // A migration that finishes renews the leases that it held. One that is dropped does not.
    const isMigrating = migrationOf(stateMachine).phase !== 'none'
    const isDropped = this.#wasMigrating && !isMigrating
    this.#wasMigrating = isMigrating
    if (term !== this.#term || wasPaused || isDropped) this.#startLeading(term)
    if (this.#running !== null) return
    const work = this.#takeDue(now)
    if (work.expired.length === 0 && work.checkpoints.length === 0) return
    this.#running = this.#execute(work, term).finally(() => {
      this.#running = null
    })
  }

  /**
   * Clients could not renew while there was no leader, or while this one was paused. Every lease is
   * therefore extended by an election timeout.
   */
  #startLeading(term: Term): void {
    this.#term = term
    this.#deadlines.extendAll(this.#options.electionTimeoutMs)
    this.#scheduleAll()
  }

  #stopLeading(): void {
    if (this.#term === null) return
    this.#term = null
    this.#queue.clear()
    this.#schedules.clear()
  }

  #scheduleAll(): void {
    if (this.#term === null) return
    this.#queue.clear()
    this.#schedules.clear()
    for (const { lease } of this.#deadlines.all()) this.#schedule(lease.id)
  }

  #schedule(id: bigint): void {
    const timed = this.#deadlines.get(id)
    if (timed === null || this.#isHeld(timed)) return this.#unschedule(id)
    const now = this.#options.environment.now()
    const interval = Math.min((timed.deadline - now) / 2, MAX_CHECKPOINT_MS)
    const checkpointAt = interval < MIN_CHECKPOINT_MS ? Infinity : now + interval
    this.#schedules.set(id, { renewal: timed.lease.renewal, checkpointAt })
    this.#queue.set(id, Math.min(checkpointAt, timed.deadline))
  }

  #isHeld({ lease }: TimedLease): boolean {
    return isLeaseHeld(migrationOf(this.#options.stateMachine), lease)
  }

  #unschedule(id: bigint): void {
    this.#schedules.delete(id)
    this.#queue.delete(id)
  }

  /** Removes the due leases from the queue. Executing the work schedules them again or removes them. */
  #takeDue(now: number): Work {
    const expired: TimedLease[] = []
    const checkpoints: LeaseCheckpoint[] = []
    while (expired.length < REVOKES_PER_CHECK && checkpoints.length < CHECKPOINTS_PER_CHECK) {
      const id = this.#queue.takeDue(now)
      if (id === null) break
      const timed = this.#deadlines.get(id)
      const schedule = this.#schedules.get(id)
      if (timed === null || schedule === undefined) continue
      const { lease, deadline } = timed
      if (this.#isHeld(timed)) this.#unschedule(id)
      else if (deadline <= now) expired.push(timed)
      else {
        const isCheckpointDue = schedule.renewal === lease.renewal && schedule.checkpointAt <= now
        const remainingTtl = Math.ceil((deadline - now) / 1_000)
        if (isCheckpointDue) checkpoints.push({ id, renewal: lease.renewal, remainingTtl })
        this.#schedule(id)
      }
    }
    return { expired, checkpoints }
  }

  async #execute({ expired, checkpoints }: Work, term: Term): Promise<void> {
    if (checkpoints.length > 0)
      await this.#propose({ type: 'lease-checkpoint', request: { checkpoints } }, term)
    if (expired.length === 0) return
    if (await this.#confirmLeadership()) await this.#revokeAll(expired, term)
    // The remaining leases were renewed, or their revocation must be retried.
    for (const { lease } of expired) if (this.#leads(term)) this.#schedule(lease.id)
  }

  /**
   * Leader isolation: a leader that was paused may have been replaced without noticing, while its
   * clock went on. A read barrier confirms that a quorum still follows it, and that it has applied
   * all earlier renewals.
   */
  async #confirmLeadership(): Promise<boolean> {
    try {
      await this.#options.node.read()
      return true
    } catch {
      return false
    }
  }

  async #revokeAll(expired: readonly TimedLease[], term: Term): Promise<void> {
    const confirmedAt = this.#options.environment.now()
    const rest = expired.values()
    const worker = async (): Promise<void> => {
      for (const { lease } of rest) {
        const now = this.#options.environment.now()
        const isConfirmed = now - confirmedAt < this.#options.electionTimeoutMs
        if (!isConfirmed || !this.#leads(term)) return
        const timed = this.#deadlines.get(lease.id)
        if (timed === null || timed.deadline > now) continue
        const { id, renewal } = timed.lease
        const result = await this.#propose({ type: 'lease-revoke', request: { id, renewal } }, term)
        if (result?.type === 'lease-revoke' && result.revoked) this.expired += 1
      }
    }
    await Promise.all(Array.from({ length: REVOKES_IN_FLIGHT }, worker))
  }

  #leads(term: Term): boolean {
    if (this.#isClosed || this.#term !== term) return false
    const status = this.#options.node.status()
    return status.role === 'leader' && status.term === term
  }

  /**
   * Null if the proposal failed. A later check retries it if necessary. It is not forwarded to the
   * next leader, which has extended all leases.
   */
  async #propose(command: KvCommand, term: Term): Promise<KvResult | null> {
    const isWanted = (): boolean => this.#leads(term)
    try {
      return (await this.#options.node.propose(encodeCommand(command), { isWanted })).result
    } catch {
      // The node reports its own errors.
      return null
    }
  }

  /** Pending proposals may still be applied; there are no new ones. */
  [Symbol.dispose](): void {
    this.#isClosed = true
    for (const undo of this.#undo) undo()
    this.#stopLeading()
  }
}
