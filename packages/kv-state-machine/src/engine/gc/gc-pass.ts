import { assert } from '@coracle/raft-core/internal'
import type { Run } from '../../tasks/run.ts'
import { pause } from '../../tasks/task.ts'
import type { Segment } from '../log/segment.ts'
import type { MvccStore } from '../mvcc/mvcc-store.ts'
import { selectGcSegments } from './select-segments.ts'
import { JobThrottler, type Throttle } from './job-throttler.ts'

/** The parts of the state machine that garbage collection uses. */
export interface GcMachine {
  readonly state: {
    /** The current store. Replaced when a snapshot is installed. */
    readonly mvcc: MvccStore
    /** Resolves when the in-progress command finishes. Null if no command is in progress. */
    readonly commandInProgress: Promise<void> | null
  }
  readonly sweeper: { finish(run: Run): Promise<void> }
  /** Expires lazily loaded results that keep too much discarded data alive. */
  readonly reads: { expireOldest(): void }
}

interface PassParts {
  readonly machine: GcMachine
  readonly throttle: Throttle
  /**
   * Starts flushing rewritten records. Returns a promise if garbage collection must wait for the
   * flush.
   */
  readonly keepFlushing: () => Promise<void> | null
  /**
   * Returns true if writes are waiting for background work. Garbage collection is not throttled in
   * that case.
   */
  readonly isUrgent: () => boolean
}

/**
 * The states of a garbage collection pass.
 *
 * ```text
 * selecting ──► rewriting ◄──► paused ──► done
 * ```
 *
 * A pass stops early if it fails, is aborted, or a snapshot replaces the store.
 */
type PassState =
  /** Waiting for compaction to finish, then selecting the files to rewrite. */
  | { readonly name: 'selecting' }
  /** Copying the live records of one segment. */
  | { readonly name: 'rewriting'; readonly done: Promise<void> }
  /** Waiting for a flush or a throttling delay before rewriting the next segment. */
  | { readonly name: 'paused' }
  | { readonly name: 'done' }

/**
 * A garbage collection pass. It copies the live records out of files that contain garbage, so that
 * those files can be deleted. The pass is crash-safe: it only modifies the in-memory change log,
 * and the old files are kept as long as a checkpoint references them.
 */
export class GcPass {
  readonly #parts: PassParts
  readonly #run: Run
  readonly #readErrors: unknown[] = []
  #state: PassState = { name: 'selecting' }

  constructor(parts: PassParts, run: Run) {
    this.#parts = parts
    this.#run = run
  }

  get state(): PassState {
    return this.#state
  }

  /**
   * Rewrites segments until the garbage ratio (garbage bytes / total bytes) is at most
   * `maxGarbageRatio`. Unreadable segments are skipped, and the first read error is thrown at the
   * end.
   */
  async collect(maxGarbageRatio: number): Promise<void> {
    assert(this.#state.name === 'selecting', 'a garbage collection pass runs only once')
    try {
      // Wait until compaction has marked all obsolete records. Unmarked records would be copied as
      // live data.
      await this.#parts.machine.sweeper.finish(this.#run)
      await this.#collectStore(this.#parts.machine.state.mvcc, maxGarbageRatio)
    } finally {
      this.#state = { name: 'done' }
    }
  }

  async #collectStore(mvcc: MvccStore, maxGarbageRatio: number): Promise<void> {
    const { machine, throttle, keepFlushing, isUrgent } = this.#parts
    const { scheduler, signal } = this.#run
    const log = mvcc.freezeLog()
    // Pin the segments so that a concurrent checkpoint cannot delete their files.
    const unpin = mvcc.pins.pin(log.segments)
    const pace = new JobThrottler(mvcc.counts, throttle)
    try {
      for (const segment of await scheduler.run(selectGcSegments(log, maxGarbageRatio))) {
        // Stop if a snapshot has replaced the store. The old store's files will be deleted anyway.
        if (machine.state.mvcc !== mvcc) return
        const done = this.#rewrite(mvcc, segment)
        this.#state = { name: 'rewriting', done }
        await done
        this.#state = { name: 'paused' }
        machine.reads.expireOldest()
        signal.throwIfAborted()
        const flushed = keepFlushing()
        if (flushed !== null) await flushed
        if (!isUrgent()) await pace.after(segment.usedBytes)
      }
    } finally {
      unpin()
    }
    if (this.#readErrors.length > 0) throw this.#readErrors[0]
  }

  async #rewrite(mvcc: MvccStore, segment: Segment): Promise<void> {
    const { state, sweeper } = this.#parts.machine
    const found = { isCorrupt: false }
    const reading = segment.sealed(segment.count, () => (found.isCorrupt = true))
    const [read] = await Promise.allSettled([reading])
    // Until a compaction has marked the corrupt record, it would be copied, and get a valid checksum.
    if (found.isCorrupt) await sweeper.finish(this.#run)
    // Yield explicitly, because the read may have completed synchronously.
    await this.#run.scheduler.run(pause())
    // Wait until no command is being applied, because rewriting modifies the change log. Use a
    // loop, since the next command can start before this function resumes. Do not add an `await`
    // between here and the rewrite.
    while (state.commandInProgress !== null) await state.commandInProgress
    // Save a read error for later, so that one unreadable file does not stop the entire pass.
    if (read.status === 'rejected') this.#readErrors.push(read.reason)
    // Rewrite the segment only if nothing was appended to it during the read. Otherwise, the
    // rewrite would lose the new records.
    else if (read.value.length === segment.usedBytes) mvcc.rewrite(segment, read.value)
  }
}
