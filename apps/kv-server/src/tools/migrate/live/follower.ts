/** Keeps the target equal to the source: its revisions, its leases and its compactions. */
import { EventEmitter, once } from 'node:events'
import { Code } from '@coracle/etcd-client'
import { assert } from '@coracle/raft-core'
import { MigrationError, START_AGAIN } from '../operator/error.ts'
import { fetchRevision, findOldestRevision, hasCode, nullIf } from './cluster.ts'
import { LeaseCopies } from './leases.ts'
import { RevisionQueue } from './revisions.ts'
import { fetchBothRevisions, fetchFollowingState } from './move-status.ts'
import type { Batch, Clusters } from './target.ts'
import { alongside, sleep } from './tasks.ts'

/** A conflict may come from a batch whose answer was lost. If it repeats, the data differs. */
const MAX_CONFLICTS = 3
const MIN_TIDY_INTERVAL_MS = 500
/** Listing leases takes the source no more than a twentieth of the time. */
const IDLE_PER_SURVEY = 20
/** The lag that is good enough for a switch, and that which has to do if it does not shrink. */
const SHORT_LAG_MS = 100
const LONGEST_LAG_MS = 1_000

/**
 * The target's history is always a prefix of the source's: it takes each revision once, in order,
 * under the same number. A lease is copied before the first revision that uses it, and removed
 * after the revision that deletes its last key.
 */
export class Follower {
  readonly #clusters: Clusters
  readonly #leases: LeaseCopies
  readonly #progress = new EventEmitter()
  #revision = 0
  #oldestRevision = 1
  #conflicts = 0
  #surveyMs = 0
  /** The end of the queue of `#inTurn`. */
  #lastTurn: Promise<unknown> = Promise.resolve()

  constructor(clusters: Clusters) {
    this.#clusters = clusters
    this.#leases = new LeaseCopies(clusters)
  }

  /** The last revision that the target has; 0 until it is known. */
  get revision(): number {
    return this.#revision
  }

  /** The leases that the target has. */
  get leases(): ReadonlySet<bigint> {
    return this.#leases.ids
  }

  /**
   * Repeats the revisions that the target lacks, until a request fails. Rejects with a {@link MigrationError} if
   * another run would not help.
   */
  async run(signal: AbortSignal): Promise<never> {
    const { source, target } = this.#clusters
    await fetchFollowingState(target)
    // After a failure, nobody knows whether the last batch took effect. So every run asks the
    // target what it has, and trusts nothing that an earlier run remembered.
    const { copied } = await fetchBothRevisions(this.#clusters)
    await this.#inTurn(() => this.#leases.load())
    this.#advance(copied)
    const queue = new RevisionQueue(copied)
    try {
      return await alongside([(ended) => queue.fill(source, ended)], signal, (ended) =>
        this.#replay(queue, ended),
      )
    } catch (cause) {
      if (!hasCode(cause, Code.ABORTED) || ++this.#conflicts < MAX_CONFLICTS) throw cause
      throw new MigrationError(
        `the new cluster has other data than the old one before revision ${this.#revision + 1}: ${START_AGAIN}`,
        { cause },
      )
    }
  }

  async keepTidy(signal: AbortSignal): Promise<never> {
    for (;;) {
      await this.tidy(signal)
      await sleep(Math.max(MIN_TIDY_INTERVAL_MS, IDLE_PER_SURVEY * this.#surveyMs), signal)
    }
  }

  /** Copies what no watch tells: leases without keys, the end of leases, and compactions. */
  async tidy(signal: AbortSignal): Promise<void> {
    const { source, target } = this.#clusters
    // Every cluster has revision 1, so this waits until `run` has loaded the target's leases.
    await this.reached(1, signal)
    await fetchFollowingState(target)
    const begun = performance.now()
    const batch = await this.#leases.survey()
    this.#surveyMs = performance.now() - begun
    // A lease that has ended took its keys with it, in a revision that the target may still lack.
    // Removing the copy first would have no effect, since a lease with keys stays.
    await this.reached(await fetchRevision(source, signal), signal)
    await this.#inTurn(() => this.#apply(batch, signal))
    this.#leases.surveyApplied()
    // The search ends at the target's revision, since the target cannot compact what it lacks.
    const oldest = await findOldestRevision(source, {
      from: this.#oldestRevision,
      to: this.#revision,
    })
    if (oldest > this.#oldestRevision)
      await target.client.compact(oldest, { signal }).catch(nullIf(Code.OUT_OF_RANGE))
    this.#oldestRevision = oldest
  }

  /** Resolves when the target has this revision. */
  async reached(revision: number, signal: AbortSignal): Promise<void> {
    while (this.#revision < revision) await once(this.#progress, 'advanced', { signal })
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

  /** Group commit: what arrives while one batch is under way forms the next. */
  async #replay(queue: RevisionQueue, signal: AbortSignal): Promise<never> {
    for (;;) {
      const revisions = await queue.take(signal)
      assert(revisions[0]?.number === this.#revision + 1, "a batch continues the target's history")
      await this.#inTurn(async () =>
        this.#apply({ granted: await this.#leases.neededBy(revisions), revisions }, signal),
      )
      // Only now, because a switch takes this number as proof that the target has the revisions.
      this.#advance(this.#revision + revisions.length)
      assert(revisions.at(-1)?.number === this.#revision, 'a batch has no gaps')
    }
  }

  async #apply(batch: Batch, signal: AbortSignal): Promise<void> {
    await this.#clusters.target.apply(batch, signal)
    this.#leases.applied(batch)
  }

  /** No lease may be removed between finding that a revision has its leases and applying it. */
  #inTurn(work: () => Promise<void>): Promise<void> {
    const turn = this.#lastTurn.then(work)
    this.#lastTurn = Promise.allSettled([turn])
    return turn
  }

  #advance(revision: number): void {
    if (revision > this.#revision) this.#conflicts = 0
    this.#revision = revision
    this.#progress.emit('advanced')
  }
}
