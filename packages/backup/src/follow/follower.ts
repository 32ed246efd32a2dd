/** Replicates a cluster's revisions and leases to a target. */
import { EventEmitter, once } from 'node:events'
import { assert } from '@coracle/raft-core/internal'
import type { Batch, Copy } from './copy.ts'
import { LeaseTracker } from './leases.ts'
import { RevisionQueue } from './revisions.ts'
import { fetchRevision, type Source } from './source.ts'
import { systemClock } from '../base/clock.ts'
import { alongside } from '../base/tasks.ts'

/**
 * After each lease poll, wait 20 times as long as the poll took. This limits polling to about 5% of
 * the time. The faster of the last two polls counts, because one may have waited for an outage to end.
 */
const POLL_PAUSE_FACTOR = 20

/**
 * Replicates a source cluster to a target. Each revision is applied exactly once, in order, and
 * keeps its revision number.
 *
 * A lease is granted on the target before the first write that uses it. The lease is revoked only
 * after all of its keys have been deleted.
 */
export class Follower {
  readonly #source: Source
  readonly #copy: Copy
  readonly #leases: LeaseTracker
  readonly #progress = new EventEmitter()
  #revision = 0
  #pollMs = 0
  #previousPollMs = 0
  /** Tail of the promise chain that serialises target updates. */
  #lastUpdate: Promise<unknown> = Promise.resolve()

  constructor(source: Source, copy: Copy) {
    this.#source = source
    this.#copy = copy
    this.#leases = new LeaseTracker(source)
  }

  /** The last replicated revision, or 0 if not yet known. */
  get revision(): number {
    return this.#revision
  }

  /** IDs of the replicated leases. */
  get leases(): ReadonlySet<bigint> {
    return this.#leases.ids
  }

  /** Minimum delay before the next {@link surveyLeases} call. */
  get surveyPauseMs(): number {
    return POLL_PAUSE_FACTOR * Math.min(this.#pollMs, this.#previousPollMs)
  }

  /**
   * Replicates revisions until a request fails. Rejects with a CompactedError if a required
   * revision was compacted.
   */
  async run(signal: AbortSignal): Promise<never> {
    // Reload the target's revision and leases. If the previous run failed, its last batch may or
    // may not have been applied.
    const copied = await this.#copy.fetchRevision(signal)
    await this.#serialised(async () => this.#leases.reset(await this.#copy.fetchLeaseIds()))
    this.#advance(copied)
    const queue = new RevisionQueue(copied, this.#source.batchBytes)
    return await alongside([(ended) => queue.fill(this.#source, ended)], signal, (ended) =>
      this.#replay(queue, ended),
    )
  }

  /**
   * Polls the source's leases and replicates grants, expiries and revocations, which do not appear
   * in watch events. Also waits until the target has every revision committed before the call.
   */
  async surveyLeases(signal: AbortSignal): Promise<void> {
    // Wait until `run` has loaded the target's state. Until then, the revision is 0.
    await this.reached(1, signal)
    const { clock = systemClock } = this.#source
    const begun = clock.now()
    const batch = await this.#leases.poll(signal)
    this.#previousPollMs = this.#pollMs
    this.#pollMs = clock.now() - begun
    // Wait for the target to catch up. It cannot revoke an expired lease until it has applied the
    // deletion of the lease's keys.
    await this.reached(await fetchRevision(this.#source, signal), signal)
    await this.#serialised(() => this.#apply(this.#leases.withoutReused(batch), signal))
    this.#leases.pollApplied()
  }

  /** Resolves once the target has reached this revision. */
  async reached(revision: number, signal: AbortSignal): Promise<void> {
    while (this.#revision < revision) await once(this.#progress, 'advanced', { signal })
  }

  /**
   * Applies queued revisions to the target, one batch at a time. Revisions that arrive in the
   * meantime go into the next batch.
   */
  async #replay(queue: RevisionQueue, signal: AbortSignal): Promise<never> {
    for (;;) {
      const revisions = await queue.take(signal)
      assert(
        revisions[0]?.number === this.#revision + 1,
        "a batch starts at the target's next revision",
      )
      await this.#serialised(async () =>
        this.#apply({ granted: await this.#leases.neededBy(revisions, signal), revisions }, signal),
      )
      // Advance the revision only after the batch is applied. A migration checks this revision to
      // decide whether the target has caught up.
      this.#advance(this.#revision + revisions.length)
      assert(revisions.at(-1)?.number === this.#revision, 'a batch has no gaps')
    }
  }

  async #apply(batch: Batch, signal: AbortSignal): Promise<void> {
    await this.#copy.apply(batch, signal)
    this.#leases.applied(batch)
  }

  /**
   * Runs updates to the target one at a time. Otherwise, a lease poll could revoke a lease that a
   * concurrent write is about to use.
   */
  #serialised(work: () => Promise<void>): Promise<void> {
    const update = this.#lastUpdate.then(work)
    this.#lastUpdate = Promise.allSettled([update])
    return update
  }

  #advance(revision: number): void {
    this.#revision = revision
    this.#progress.emit('advanced')
  }
}
