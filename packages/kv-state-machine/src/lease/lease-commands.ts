import { catchRejection, warnOfFailure } from '@coracle/raft-core/internal'
import { failure } from '../commands/failure.ts'
import type { Store } from '../engine/mvcc/store.ts'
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
  store: Store,
  { id, ttl }: LeaseGrantRequest,
  observer: LeaseObserver,
): LeaseGrantResult | KvFailure {
  if (store.leases.has(id)) return failure('LEASE_EXISTS')
  observer.renewed(store.leases.grant(id, ttl), true)
  return { type: 'lease-grant', revision: store.readRevision }
}

/**
 * Revokes a lease and deletes its keys atomically. If it has no keys, the revision is not
 * incremented.
 */
export function* revokeLease(
  store: Store,
  { id, renewal }: LeaseRevokeRequest,
  observer: LeaseObserver,
): Task<LeaseRevokeResult | KvFailure> {
  const lease = store.leases.get(id)
  if (lease === null) return failure('LEASE_NOT_FOUND')
  if (renewal !== 0 && renewal !== lease.renewal) {
    return { type: 'lease-revoke', revoked: false, revision: store.readRevision }
  }
  const keys = yield* store.leases.keysInOrder(id)
  yield* mapped(keys, (key) => store.delete(key))
  store.counts.deletes += keys.length
  store.leases.remove(id)
  observer.ended(id)
  return { type: 'lease-revoke', revoked: true, revision: store.readRevision }
}

export function renewLeases(
  store: Store,
  { ids }: LeaseRenewRequest,
  observer: LeaseObserver,
): LeaseRenewResult {
  const ttls = ids.map((id) => {
    const lease = store.leases.renew(id)
    if (lease === null) return 0
    observer.renewed(lease, false)
    return lease.ttl
  })
  return { type: 'lease-renew', ttls, revision: store.readRevision }
}

export function checkpointLeases(
  store: Store,
  { checkpoints }: LeaseCheckpointRequest,
  observer: LeaseObserver,
): LeaseCheckpointResult {
  for (const { id, renewal, remainingTtl } of checkpoints) {
    const lease = store.leases.get(id)
    if (lease === null || lease.renewal !== renewal) continue
    const changed = store.leases.checkpoint(lease, remainingTtl)
    if (changed !== lease) observer.checkpointed(changed)
  }
  return { type: 'lease-checkpoint', revision: store.readRevision }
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
