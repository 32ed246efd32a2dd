/** The replication target: a migration's destination cluster or an archive. */
import type { GrantedLease } from '@coracle/etcd-client'
import type { Revision } from './revisions.ts'

/** Changes to replicate, applied in field order. */
export interface Batch {
  readonly granted?: readonly GrantedLease[]
  readonly revisions?: readonly Revision[]
  /** Leases to revoke. A target cluster skips leases that still have keys. */
  readonly ended?: readonly bigint[]
}

export interface Copy {
  /** Returns the target's latest revision. */
  fetchRevision(signal: AbortSignal): Promise<number>
  /**
   * Returns the IDs of the leases on the target. Source leases missing from the result are
   * replicated again.
   */
  fetchLeaseIds(): Promise<Iterable<bigint>>
  /** Applies a batch. Calls are sequential and revisions are contiguous. */
  apply(batch: Batch, signal: AbortSignal): Promise<void>
}
