/** What a follower writes to: the new cluster of a move, or an archive. */
import type { GrantedLease } from '@coracle/etcd-client'
import type { Revision } from './revisions.ts'

/** Takes effect in the order of the fields. */
export interface Batch {
  readonly granted?: readonly GrantedLease[]
  readonly revisions?: readonly Revision[]
  /** At a cluster, a lease with keys stays. */
  readonly ended?: readonly bigint[]
}

export interface Copy {
  /** The last revision that it has. */
  fetchRevision(signal: AbortSignal): Promise<number>
  /** The leases that it has. One that is left out is granted again. */
  fetchLeaseIds(): Promise<Iterable<bigint>>
  /** Is called with one batch at a time, whose revisions continue those before. */
  apply(batch: Batch, signal: AbortSignal): Promise<void>
}
