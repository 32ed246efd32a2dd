/** The interface for a replication target, which is either a backup archive or another cluster. */
import type { GrantedLease } from '@coracle/etcd-client'
import type { Revision } from './revisions.ts'

/**
 * A batch of changes to replicate. The target applies lease grants first, then revisions, then
 * lease revocations.
 */
export interface Batch {
  readonly granted?: readonly GrantedLease[]
  readonly revisions?: readonly Revision[]
  /** Leases to revoke. A target cluster skips leases that still have keys. */
  readonly ended?: readonly bigint[]
}

export interface Copy {
  /** Returns the target's latest revision. */
  fetchRevision(signal: AbortSignal): Promise<number>
  /** Returns the IDs of the leases that the target already has. */
  fetchLeaseIds(): Promise<Iterable<bigint>>
  /**
   * Applies a batch to the target. Batches arrive one at a time, in revision order and without
   * gaps.
   */
  apply(batch: Batch, signal: AbortSignal): Promise<void>
}
