/** Replicates revisions, leases and compactions from the source to the target. */
import {
  CompactedError,
  fetchLeaseIds,
  fetchRevision,
  Follower,
  nullIf,
  sleepOrThrow,
} from '@coracle/backup/internal'
import { Code } from '@coracle/etcd-client'
import { hasCode } from '@coracle/etcd-client/internal'
import { MigrationError, START_AGAIN } from '../operator/error.ts'
import { findOldestRevision } from './cluster.ts'
import { fetchBothRevisions, fetchFollowingState } from './migration-status.ts'
import type { Clusters } from './target.ts'

/**
 * The number of consecutive conflicts after which the clusters are considered diverged. A single
 * conflict is tolerated, because a lost response can cause it.
 */
const MAX_CONFLICTS = 3
const MIN_RECONCILE_INTERVAL_MS = 500
/**
 * A cutover may start once the replication lag is below this threshold. If the lag stops
 * decreasing, `LONGEST_LAG_MS` is used as the threshold instead.
 */
const SHORT_LAG_MS = 100
const LONGEST_LAG_MS = 1_000

export class TargetFollower extends Follower {
  readonly #clusters: Clusters
  #oldestRevision = 1
  #conflicts = { after: 0, count: 0 }

  constructor(clusters: Clusters) {
    const { source, target } = clusters
    super(source, {
      fetchRevision: async () => (await fetchBothRevisions(clusters)).copied,
      fetchLeaseIds: () => fetchLeaseIds(target),
      apply: (batch, signal) => target.apply(batch, signal),
    })
    this.#clusters = clusters
  }

  /**
   * Runs replication until aborted. Rejects with a {@link MigrationError} on a non-retryable error.
   */
  override async run(signal: AbortSignal): Promise<never> {
    await fetchFollowingState(this.#clusters.target)
    try {
      return await super.run(signal)
    } catch (cause) {
      if (cause instanceof CompactedError)
        throw new MigrationError(
          `the old cluster has compacted revision ${cause.revision} before it was copied: ${START_AGAIN}`,
        )
      if (!hasCode(cause, Code.ABORTED) || this.#countConflict() < MAX_CONFLICTS) throw cause
      throw new MigrationError(
        `the new cluster has other data than the old one before revision ${this.revision + 1}: ${START_AGAIN}`,
        { cause },
      )
    }
  }

  async reconcileForever(signal: AbortSignal): Promise<never> {
    for (;;) {
      await this.reconcile(signal)
      await sleepOrThrow(Math.max(MIN_RECONCILE_INTERVAL_MS, this.surveyPauseMs), signal)
    }
  }

  /**
   * Replicates changes that watches do not report: leases without keys, expired or revoked leases,
   * and compactions.
   */
  async reconcile(signal: AbortSignal): Promise<void> {
    const { source, target } = this.#clusters
    await fetchFollowingState(target)
    await this.surveyLeases(signal)
    // Search only up to the target's current revision, because the target cannot compact a future
    // revision.
    const oldest = await findOldestRevision(source, {
      from: this.#oldestRevision,
      to: this.revision,
    })
    if (oldest > this.#oldestRevision)
      await target.client.compact(oldest, { signal }).catch(nullIf(Code.OUT_OF_RANGE))
    this.#oldestRevision = oldest
  }

  /** Resolves once replication lag is low enough for a quick cutover. */
  async caughtUp(signal: AbortSignal): Promise<void> {
    for (let lastLagMs = Infinity; ;) {
      const revision = await fetchRevision(this.#clusters.source, signal)
      const begun = performance.now()
      await this.reached(revision, signal)
      const lagMs = performance.now() - begun
      // Under sustained load, the lag may never drop below `SHORT_LAG_MS`. Accept a higher lag once
      // it stops decreasing.
      if (lagMs < SHORT_LAG_MS || (lagMs >= lastLagMs && lagMs < LONGEST_LAG_MS)) return
      lastLagMs = lagMs
    }
  }

  /** Records a conflict, and returns the number of conflicts at the current revision. */
  #countConflict(): number {
    if (this.revision > this.#conflicts.after) this.#conflicts = { after: this.revision, count: 0 }
    return ++this.#conflicts.count
  }
}
