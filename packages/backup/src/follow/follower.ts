/** Replicates a cluster's revisions and leases to a target. */
import { EventEmitter, once } from 'node:events'
import { assert } from '@coracle/raft-core'
import type { Batch, Copy } from './copy.ts'
import { LeaseCopies } from './leases.ts'
import { RevisionQueue } from './revisions.ts'
import { fetchRevision, type Source } from './source.ts'
import { alongside } from '../base/tasks.ts'

/**
 * Pause for this multiple of each lease poll's duration, so that polling takes about 5% of the
 * time.
 */
const IDLE_PER_SURVEY = 20

/**
 * The target's history is always a prefix of the source's: each revision is applied exactly once,
 * in order, with the same number. A lease is copied before the first revision that uses it, and
 * removed after the revision that deletes its last key.
 */
export class Follower {
  readonly #source: Source
  readonly #copy: Copy
  readonly #leases: LeaseCopies
  readonly #progress = new EventEmitter()
  #revision = 0
  #surveyMs = 0
  /** Tail of the promise chain that serialises target updates. */
  #lastTurn: Promise<unknown> = Promise.resolve()

  constructor(source: Source, copy: Copy) {
    this.#source = source
    this.#copy = copy
    this.#leases = new LeaseCopies(source)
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
    return IDLE_PER_SURVEY * this.#surveyMs
  }

  /**
   * Replicates revisions until a request fails. Rejects with a CompactedError if a required
   * revision was compacted.
   */
  async run(signal: AbortSignal): Promise<never> {
    // Reload the target's state on every run, because the last batch's outcome is unknown after a
    // failure.
    const copied = await this.#copy.fetchRevision(signal)
    await this.#serialised(async () => this.#leases.reset(await this.#copy.fetchLeaseIds()))
    this.#advance(copied)
    const queue = new RevisionQueue(copied)
    return await alongside([(ended) => queue.fill(this.#source, ended)], signal, (ended) =>
      this.#replay(queue, ended),
    )
  }

  /**
   * Replicates lease changes that a watch does not report: leases without keys, expiries and
   * revocations. On return, the target has every revision committed before the call.
   */
  async surveyLeases(signal: AbortSignal): Promise<void> {
    // Wait until `run` has loaded the target's revision and leases. The revision is 0 until then,
    // and at least 1 afterwards.
    await this.reached(1, signal)
    const begun = performance.now()
    const batch = await this.#leases.survey(signal)
    this.#surveyMs = performance.now() - begun
    // Replicate the key deletions of expired leases first, because the target does not revoke a
    // lease that still has keys.
    await this.reached(await fetchRevision(this.#source, signal), signal)
    await this.#serialised(() => this.#apply(this.#leases.withoutReused(batch), signal))
    this.#leases.surveyApplied()
  }

  /** Resolves once the target has reached this revision. */
  async reached(revision: number, signal: AbortSignal): Promise<void> {
    while (this.#revision < revision) await once(this.#progress, 'advanced', { signal })
  }

  /** Group commit: revisions that arrive while a batch is in flight form the next batch. */
  async #replay(queue: RevisionQueue, signal: AbortSignal): Promise<never> {
    for (;;) {
      const revisions = await queue.take(signal)
      assert(revisions[0]?.number === this.#revision + 1, "a batch continues the copy's history")
      await this.#serialised(async () =>
        this.#apply({ granted: await this.#leases.neededBy(revisions, signal), revisions }, signal),
      )
      // Update the revision only after the batch is applied. A migration uses it to decide when
      // cutover is safe.
      this.#advance(this.#revision + revisions.length)
      assert(revisions.at(-1)?.number === this.#revision, 'a batch has no gaps')
    }
  }

  async #apply(batch: Batch, signal: AbortSignal): Promise<void> {
    await this.#copy.apply(batch, signal)
    this.#leases.applied(batch)
  }

  /**
   * Serialises updates so that a lease cannot be revoked between checking and applying a revision
   * that uses it.
   */
  #serialised(work: () => Promise<void>): Promise<void> {
    const turn = this.#lastTurn.then(work)
    this.#lastTurn = Promise.allSettled([turn])
    return turn
  }

  #advance(revision: number): void {
    this.#revision = revision
    this.#progress.emit('advanced')
  }
}
