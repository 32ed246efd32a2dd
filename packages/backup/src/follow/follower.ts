/** Keeps a copy equal to a cluster: its revisions and its leases. */
import { EventEmitter, once } from 'node:events'
import { assert } from '@coracle/raft-core'
import type { Batch, Copy } from './copy.ts'
import { LeaseCopies } from './leases.ts'
import { RevisionQueue } from './revisions.ts'
import { fetchRevision, type Source } from './source.ts'
import { alongside } from '../base/tasks.ts'

/** Listing leases takes the source no more than a twentieth of the time. */
const IDLE_PER_SURVEY = 20

/**
 * The copy's history is always a prefix of the source's: it takes each revision once, in order,
 * under the same number. A lease is copied before the first revision that uses it, and removed
 * after the revision that deletes its last key.
 */
export class Follower {
  readonly #source: Source
  readonly #copy: Copy
  readonly #leases: LeaseCopies
  readonly #progress = new EventEmitter()
  #revision = 0
  #surveyMs = 0
  /** The end of the queue of `#inTurn`. */
  #lastTurn: Promise<unknown> = Promise.resolve()

  constructor(source: Source, copy: Copy) {
    this.#source = source
    this.#copy = copy
    this.#leases = new LeaseCopies(source)
  }

  /** The last revision that the copy has; 0 until it is known. */
  get revision(): number {
    return this.#revision
  }

  /** The leases that the copy has. */
  get leases(): ReadonlySet<bigint> {
    return this.#leases.ids
  }

  /** The least time to let pass before the next {@link surveyLeases}. */
  get surveyPauseMs(): number {
    return IDLE_PER_SURVEY * this.#surveyMs
  }

  /**
   * Repeats the revisions that the copy lacks, until a request fails. Rejects with a CompactedError if the
   * source no longer has them.
   */
  async run(signal: AbortSignal): Promise<never> {
    // After a failure, nobody knows whether the last batch took effect. So every run asks the
    // copy what it has, and trusts nothing that an earlier run remembered.
    const copied = await this.#copy.fetchRevision(signal)
    await this.#inTurn(async () => this.#leases.reset(await this.#copy.fetchLeaseIds()))
    this.#advance(copied)
    const queue = new RevisionQueue(copied)
    return await alongside([(ended) => queue.fill(this.#source, ended)], signal, (ended) =>
      this.#replay(queue, ended),
    )
  }

  /**
   * Copies what no watch tells: leases without keys, and the end of leases. Afterwards the copy has every
   * revision from before the call.
   */
  async surveyLeases(signal: AbortSignal): Promise<void> {
    // Every cluster has revision 1, so this waits until `run` has loaded the copy's leases.
    await this.reached(1, signal)
    const begun = performance.now()
    const batch = await this.#leases.survey(signal)
    this.#surveyMs = performance.now() - begun
    // A lease that has ended took its keys with it, in a revision that the copy may still lack.
    // Removing the lease first would have no effect, since a lease with keys stays.
    await this.reached(await fetchRevision(this.#source, signal), signal)
    await this.#inTurn(() => this.#apply(this.#leases.withoutReused(batch), signal))
    this.#leases.surveyApplied()
  }

  /** Resolves when the copy has this revision. */
  async reached(revision: number, signal: AbortSignal): Promise<void> {
    while (this.#revision < revision) await once(this.#progress, 'advanced', { signal })
  }

  /** Group commit: what arrives while one batch is under way forms the next. */
  async #replay(queue: RevisionQueue, signal: AbortSignal): Promise<never> {
    for (;;) {
      const revisions = await queue.take(signal)
      assert(revisions[0]?.number === this.#revision + 1, "a batch continues the copy's history")
      await this.#inTurn(async () =>
        this.#apply({ granted: await this.#leases.neededBy(revisions, signal), revisions }, signal),
      )
      // Only now, because a switch takes this number as proof that the copy has the revisions.
      this.#advance(this.#revision + revisions.length)
      assert(revisions.at(-1)?.number === this.#revision, 'a batch has no gaps')
    }
  }

  async #apply(batch: Batch, signal: AbortSignal): Promise<void> {
    await this.#copy.apply(batch, signal)
    this.#leases.applied(batch)
  }

  /** No lease may be removed between finding that a revision has its leases and applying it. */
  #inTurn(work: () => Promise<void>): Promise<void> {
    const turn = this.#lastTurn.then(work)
    this.#lastTurn = Promise.allSettled([turn])
    return turn
  }

  #advance(revision: number): void {
    this.#revision = revision
    this.#progress.emit('advanced')
  }
}
