/** The new cluster of a move. Coracle has a service for moves; etcd and earlier releases take ordinary requests. */
import type { Batch } from '@coracle/backup/follow'
import type { Migration, MigrationTransition } from '@coracle/kv-state-machine'
import type { Cluster } from './cluster.ts'

export type TargetState = Omit<Migration, 'copiedRenewal'>

export interface Target extends Cluster {
  /** Whether the cluster records the phase and holds copied leases. If not, its state never changes. */
  readonly hasPhases: boolean
  state(): Promise<TargetState>
  /** Rejects with ABORTED unless the cluster has the epoch of `from`, and its revision if that is not 0. */
  enter(phase: MigrationTransition['phase'], from: TargetState): Promise<TargetState>
  /** One batch at a time. Rejects with ABORTED if the revisions do not continue the cluster's history. */
  apply(batch: Batch, signal: AbortSignal): Promise<void>
  /** Keeps the copied leases from expiring, until the signal aborts or a request fails. */
  holdLeases(signal: AbortSignal): Promise<never>
  /** No copied lease expires within its TTL from now on. */
  renewLeases(signal: AbortSignal): Promise<void>
}

export interface Clusters {
  readonly source: Cluster
  readonly target: Target
}
