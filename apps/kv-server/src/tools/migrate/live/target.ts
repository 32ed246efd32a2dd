/**
 * The migration target. Coracle has a dedicated migration service; etcd and older releases use the
 * standard API.
 */
import type { Batch } from '@coracle/backup/follow'
import type { Migration, MigrationTransition } from '@coracle/kv-state-machine'
import type { Cluster } from './cluster.ts'

export type TargetState = Omit<Migration, 'copiedRenewal'>

export interface Target extends Cluster {
  /**
   * Whether the cluster tracks the migration phase and suspends expiry of copied leases. If false,
   * `state()` is constant.
   */
  readonly hasPhases: boolean
  state(): Promise<TargetState>
  /**
   * Changes the phase. Rejects with ABORTED unless `from.epoch` and any non-zero `from.revision`
   * match the cluster.
   */
  enter(phase: MigrationTransition['phase'], from: TargetState): Promise<TargetState>
  /**
   * Applies a batch. Calls must not overlap. Rejects with ABORTED if the batch does not follow on
   * from the cluster's history.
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
