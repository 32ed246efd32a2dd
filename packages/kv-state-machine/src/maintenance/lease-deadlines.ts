/**
 * Tracks lease deadlines on the local monotonic clock. Followers track them too, because any member
 * may become leader.
 *
 * A member starts a lease's timer when it applies the grant or renewal. Its deadline can therefore
 * be late by the replication lag, but never early. After a restart, the timer starts from the last
 * checkpointed TTL, or from the full TTL if there is no checkpoint.
 */
import type { Environment } from '@coracle/raft-core'
import type { Lease } from '../commands/types.ts'
import type { LeaseObserver } from '../lease/lease-commands.ts'
import type { KvStateMachine } from '../machine/contract.ts'

export interface TimedLease {
  readonly lease: Lease
  /** Expiry time in milliseconds, on the environment's monotonic clock. */
  readonly deadline: number
}

export interface LeaseDeadlines extends Disposable {
  get(id: bigint): TimedLease | null
  /** All leases, in no particular order. */
  all(): Iterable<TimedLease>
  readonly size: number
  /**
   * Extends every lease by `graceMs` after an outage that prevented renewals. Overdue leases expire
   * `graceMs` from now.
   */
  extendAll(graceMs: number): void
  /**
   * Gives each lease at least `graceMs` to be renewed after a process pause. The number of such
   * extensions between renewals is limited, so that repeated pauses cannot keep a lease alive.
   */
  extendAfterPause(graceMs: number): void
}

/** Tracks the leases of `stateMachine` until disposal. */
export function leaseDeadlines(
  stateMachine: KvStateMachine,
  environment: Environment,
): LeaseDeadlines {
  return new DeadlineTracker(stateMachine, environment)
}

const MAX_PAUSE_EXTENSIONS = 3

class DeadlineTracker implements LeaseDeadlines, LeaseObserver {
  readonly #stateMachine: KvStateMachine
  readonly #environment: Environment
  #leases = new Map<bigint, TimedLease & { readonly pauseExtensions?: number }>()
  readonly #stopObserving: () => void

  constructor(stateMachine: KvStateMachine, environment: Environment) {
    this.#stateMachine = stateMachine
    this.#environment = environment
    this.restored()
    this.#stopObserving = stateMachine.followLeases(this)
  }

  get size(): number {
    return this.#leases.size
  }

  get(id: bigint): TimedLease | null {
    return this.#leases.get(id) ?? null
  }

  all(): Iterable<TimedLease> {
    return this.#leases.values()
  }

  extendAll(graceMs: number): void {
    const now = this.#environment.now()
    for (const { lease, deadline } of this.#leases.values()) {
      this.#leases.set(lease.id, { lease, deadline: Math.max(deadline, now) + graceMs })
    }
  }

  extendAfterPause(graceMs: number): void {
    const earliest = this.#environment.now() + graceMs
    for (const { lease, deadline, pauseExtensions = 0 } of this.#leases.values())
      if (deadline < earliest && pauseExtensions < MAX_PAUSE_EXTENSIONS)
        this.#leases.set(lease.id, {
          lease,
          deadline: earliest,
          pauseExtensions: pauseExtensions + 1,
        })
  }

  renewed(lease: Lease): void {
    this.#leases.set(lease.id, { lease, deadline: this.#after(lease.ttl) })
  }

  checkpointed(lease: Lease): void {
    this.#leases.set(lease.id, this.#timed(lease))
  }

  ended(id: bigint): void {
    this.#leases.delete(id)
  }

  restored(): void {
    const timed = this.#stateMachine.leases().map((lease) => this.#timed(lease))
    this.#leases = new Map(timed.map((each) => [each.lease.id, each]))
  }

  /**
   * Computes a lease's deadline from its checkpointed TTL. If this member already has an earlier
   * deadline for the same renewal, that deadline is more accurate and is kept.
   */
  #timed(lease: Lease): TimedLease {
    const known = this.#leases.get(lease.id)
    const deadline = this.#after(lease.remainingTtl)
    const isKnown = known !== undefined && known.lease.renewal === lease.renewal
    return { lease, deadline: isKnown ? Math.min(known.deadline, deadline) : deadline }
  }

  #after(seconds: number): number {
    return this.#environment.now() + seconds * 1_000
  }

  [Symbol.dispose](): void {
    this.#stopObserving()
  }
}
