/** Keeps the target equal to the source: its revisions, its leases and its compactions. */
import {
  CompactedError,
  fetchLeaseIds,
  fetchRevision,
  Follower,
  hasCode,
  nullIf,
  sleep,
} from '@coracle/backup/follow'
import { Code } from '@coracle/etcd-client'
import { MigrationError, START_AGAIN } from '../operator/error.ts'
import { findOldestRevision } from './cluster.ts'
import { fetchBothRevisions, fetchFollowingState } from './move-status.ts'
import type { Clusters } from './target.ts'

/** A conflict may come from a batch whose answer was lost. If it repeats, the data differs. */
const MAX_CONFLICTS = 3
const MIN_TIDY_INTERVAL_MS = 500
/** The lag that is good enough for a switch, and that which has to do if it does not shrink. */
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

  /** Rejects with a {@link MigrationError} if another run would not help. */
  override async run(signal: AbortSignal): Promise<never> {
    await fetchFollowingState(this.#clusters.target)
    try {
      return await super.run(signal)
    } catch (cause) {
      if (cause instanceof CompactedError)
        throw new MigrationError(
          `the old cluster has compacted revision ${cause.revision}: ${START_AGAIN}`,
        )
      if (!hasCode(cause, Code.ABORTED) || this.#countConflict() < MAX_CONFLICTS) throw cause
      throw new MigrationError(
        `the new cluster has other data than the old one before revision ${this.revision + 1}: ${START_AGAIN}`,
        { cause },
      )
    }
  }

  async keepTidy(signal: AbortSignal): Promise<never> {
    for (;;) {
      await this.tidy(signal)
      await sleep(Math.max(MIN_TIDY_INTERVAL_MS, this.surveyPauseMs), signal)
    }
  }

  /** Copies what no watch tells: leases without keys, the end of leases, and compactions. */
  async tidy(signal: AbortSignal): Promise<void> {
    const { source, target } = this.#clusters
    await fetchFollowingState(target)
    await this.surveyLeases(signal)
    // The search ends at the target's revision, since the target cannot compact what it lacks.
    const oldest = await findOldestRevision(source, {
      from: this.#oldestRevision,
      to: this.revision,
    })
    if (oldest > this.#oldestRevision)
      await target.client.compact(oldest, { signal }).catch(nullIf(Code.OUT_OF_RANGE))
    this.#oldestRevision = oldest
  }

  /** Resolves when a write reaches the target so soon that a switch is short. */
  async caughtUp(signal: AbortSignal): Promise<void> {
    for (let lastLagMs = Infinity; ;) {
      const revision = await fetchRevision(this.#clusters.source, signal)
      const begun = performance.now()
      await this.reached(revision, signal)
      const lagMs = performance.now() - begun
      // Under a constant load the lag may never get short, so one that has stopped shrinking will
      // do.
      if (lagMs < SHORT_LAG_MS || (lagMs >= lastLagMs && lagMs < LONGEST_LAG_MS)) return
      lastLagMs = lagMs
    }
  }

  /** The number of conflicts since the target last advanced. */
  #countConflict(): number {
    if (this.revision > this.#conflicts.after) this.#conflicts = { after: this.revision, count: 0 }
    return ++this.#conflicts.count
  }
}
