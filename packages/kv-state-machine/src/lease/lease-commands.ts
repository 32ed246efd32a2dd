import { catchRejection, warnOfFailure } from '@coracle/raft-core/internal'
import { failure } from '../commands/failure.ts'
import type { MvccStore } from '../engine/mvcc/mvcc-store.ts'
import { mapped, type Task } from '../tasks/task.ts'
import type {
  KvFailure,
  Lease,
  LeaseCheckpointRequest,
  LeaseCheckpointResult,
  LeaseGrantRequest,
  LeaseGrantResult,
  LeaseRenewRequest,
  LeaseRenewResult,
  LeaseRevokeRequest,
  LeaseRevokeResult,
} from '../commands/types.ts'

/**
 * Observes lease changes as each member applies them, so that expiry can be tracked with the local
 * clock. Methods must not throw.
 */
export interface LeaseObserver {
  /** Called when a lease is granted (`isNew`) or renewed, which resets its TTL. */
  renewed(lease: Lease, isNew: boolean): void
  /** Called when the leader checkpoints a lease's remaining TTL. */
  checkpointed(lease: Lease): void
  ended(id: bigint): void
  /** Called after a snapshot is restored. The observer should reload all leases. */
  restored(): void
}

export function grantLease(
  mvcc: MvccStore,
  { id, ttl }: LeaseGrantRequest,
  observer: LeaseObserver,
): LeaseGrantResult | KvFailure {
  if (mvcc.leases.has(id)) return failure('LEASE_EXISTS')
  observer.renewed(mvcc.leases.grant(id, ttl), true)
  return { type: 'lease-grant', revision: mvcc.readRevision }
}

/**
 * Revokes a lease and deletes its keys atomically. If it has no keys, the revision is not
 * incremented.
 */
export function* revokeLease(
  mvcc: MvccStore,
  { id, renewal }: LeaseRevokeRequest,
  observer: LeaseObserver,
): Task<LeaseRevokeResult | KvFailure> {
  const lease = mvcc.leases.get(id)
  if (lease === null) return failure('LEASE_NOT_FOUND')
  if (renewal !== 0 && renewal !== lease.renewal) {
    return { type: 'lease-revoke', revoked: false, revision: mvcc.readRevision }
  }
  const keys = yield* mvcc.leases.keysInOrder(id)
  yield* mapped(keys, (key) => mvcc.delete(key))
  mvcc.counts.deletes += keys.length
  mvcc.leases.remove(id)
  observer.ended(id)
  return { type: 'lease-revoke', revoked: true, revision: mvcc.readRevision }
}

export function renewLeases(
  mvcc: MvccStore,
  { ids }: LeaseRenewRequest,
  observer: LeaseObserver,
): LeaseRenewResult {
  const ttls = ids.map((id) => {
    const lease = mvcc.leases.renew(id)
    if (lease === null) return 0
    observer.renewed(lease, false)
    return lease.ttl
  })
  return { type: 'lease-renew', ttls, revision: mvcc.readRevision }
}

export function checkpointLeases(
  mvcc: MvccStore,
  { checkpoints }: LeaseCheckpointRequest,
  observer: LeaseObserver,
): LeaseCheckpointResult {
  for (const { id, renewal, remainingTtl } of checkpoints) {
    const lease = mvcc.leases.get(id)
    if (lease === null || lease.renewal !== renewal) continue
    const changed = mvcc.leases.checkpoint(lease, remainingTtl)
    if (changed !== lease) observer.checkpointed(changed)
  }
  return { type: 'lease-checkpoint', revision: mvcc.readRevision }
}

/** Notifies all current subscribers. */
export class LeaseObservers implements LeaseObserver {
  readonly #observers = new Set<LeaseObserver>()
  readonly #warn = warnOfFailure('followLeases')

  add(observer: LeaseObserver): () => void {
    this.#observers.add(observer)
    return () => {
      this.#observers.delete(observer)
    }
  }

  renewed(lease: Lease, isNew: boolean): void {
    for (const observer of this.#observers)
      catchRejection(observer.renewed(lease, isNew), this.#warn)
  }

  checkpointed(lease: Lease): void {
    for (const observer of this.#observers) catchRejection(observer.checkpointed(lease), this.#warn)
  }

  ended(id: bigint): void {
    for (const observer of this.#observers) catchRejection(observer.ended(id), this.#warn)
  }

  restored(): void {
    for (const observer of this.#observers) catchRejection(observer.restored(), this.#warn)
  }
}
