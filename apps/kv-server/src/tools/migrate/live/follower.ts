/** Keeps the target equal to the source: its revisions, its leases and its compactions. */
import { EventEmitter, once } from 'node:events'
import { Code } from '@coracle/etcd-client'
import { MigrationError, START_AGAIN } from '../operator/error.ts'
import { hasCode, nullIf, oldestRevisionOf, revisionOf } from './cluster.ts'
import { LeaseCopies } from './leases.ts'
import { RevisionQueue } from './revisions.ts'
import { followingState, revisionsOf } from './move-status.ts'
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

export class Follower {
  readonly #clusters: Clusters
  readonly #leases: LeaseCopies
  readonly #progress = new EventEmitter()
  #revision = 0
  #oldestRevision = 1
  #conflicts = 0
  #surveyMs = 0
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
    await followingState(target)
    const { copied } = await revisionsOf(this.#clusters)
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
    await this.reached(1, signal)
    await followingState(target)
    const begun = performance.now()
    const batch = await this.#leases.survey()
    this.#surveyMs = performance.now() - begun
    // By then, the ended leases have lost their keys.
    await this.reached(await revisionOf(source, signal), signal)
    await this.#inTurn(() => this.#apply(batch, signal))
    const oldest = await oldestRevisionOf(source, {
      from: this.#oldestRevision,
      to: this.#revision,
    })
    if (oldest > this.#oldestRevision)
      await target.client.compact(oldest, { signal }).catch(nullIf(Code.OUT_OF_RANGE))
    this.#oldestRevision = oldest
  }

  async reached(revision: number, signal: AbortSignal): Promise<void> {
    while (this.#revision < revision) await once(this.#progress, 'advanced', { signal })
  }

  /** Resolves when a write reaches the target so soon that a switch is short. */
  async caughtUp(signal: AbortSignal): Promise<void> {
    for (let lastLagMs = Infinity; ;) {
      const revision = await revisionOf(this.#clusters.source, signal)
      const begun = performance.now()
      await this.reached(revision, signal)
      const lagMs = performance.now() - begun
      if (lagMs < SHORT_LAG_MS || (lagMs >= lastLagMs && lagMs < LONGEST_LAG_MS)) return
      lastLagMs = lagMs
    }
  }

  /** Group commit: what arrives while one batch is under way forms the next. */
  async #replay(queue: RevisionQueue, signal: AbortSignal): Promise<never> {
    for (;;) {
      const revisions = await queue.take(signal)
      await this.#inTurn(async () =>
        this.#apply({ granted: await this.#leases.neededBy(revisions), revisions }, signal),
      )
      this.#advance(this.#revision + revisions.length)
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
