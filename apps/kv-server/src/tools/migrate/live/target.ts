/**
 * The interface to a migration's target cluster. It has one implementation for Coracle's migration
 * service and one for the standard etcd API.
 */
import type { Batch } from '@coracle/backup/internal'
import type { Migration, MigrationTransition } from '@coracle/kv-state-machine/internal'
import type { Cluster } from './cluster.ts'

export type TargetState = Omit<Migration, 'copiedRenewal'>

export interface Target extends Cluster {
  /**
   * Whether the target supports the coracle.Migration service, which stores the migration phase and
   * suspends lease expiry. If false, `state()` always reports the phase `none`.
   */
  readonly hasPhases: boolean
  state(): Promise<TargetState>
  /**
   * Sets the migration phase using compare-and-swap. Rejects with ABORTED if the cluster's epoch
   * differs from `from.epoch`. The revision is also compared, unless `from.revision` is 0.
   */
  enter(phase: MigrationTransition['phase'], from: TargetState): Promise<TargetState>
  /**
   * Applies a batch of changes. Must not be called concurrently. Rejects with ABORTED if the batch
   * conflicts with the target's revision history.
   */
  apply(batch: Batch, signal: AbortSignal): Promise<void>
  /** Keeps the copied leases from expiring, until the signal aborts or a request fails. */
  holdLeases(signal: AbortSignal): Promise<never>
  /** Ensures that every copied lease stays alive for at least one more TTL. */
  renewLeases(signal: AbortSignal): Promise<void>
}

export interface Clusters {
  readonly source: Cluster
  readonly target: Target
}
