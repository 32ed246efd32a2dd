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
 * Notified of every change to a lease when it is applied, on every member; must not throw. Members
 * measure the time since the last renewal with their own clocks.
 */
export interface LeaseObserver {
  /** The lease was granted or renewed: its time to live starts again. */
  renewed(lease: Lease): void
  /** The leader has replicated the remaining time. */
  checkpointed(lease: Lease): void
  ended(id: bigint): void
  /** A snapshot has replaced all leases: read them again. */
  restored(): void
}

export function grantLease(
  store: Store,
  { id, ttl }: LeaseGrantRequest,
  observer: LeaseObserver,
): LeaseGrantResult | KvFailure {
  if (store.leases.has(id)) return failure('LEASE_EXISTS')
  observer.renewed(store.leases.grant(id, ttl))
  return { type: 'lease-grant', revision: store.readRevision }
}

/** Revokes a lease and deletes its keys in one revision; without keys there is no new revision. */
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
    observer.renewed(lease)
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

  add(observer: LeaseObserver): () => void {
    this.#observers.add(observer)
    return () => {
      this.#observers.delete(observer)
    }
  }

  renewed(lease: Lease): void {
    for (const observer of this.#observers) observer.renewed(lease)
  }

  checkpointed(lease: Lease): void {
    for (const observer of this.#observers) observer.checkpointed(lease)
  }

  ended(id: bigint): void {
    for (const observer of this.#observers) observer.ended(id)
  }

  restored(): void {
    for (const observer of this.#observers) observer.restored()
  }
}
