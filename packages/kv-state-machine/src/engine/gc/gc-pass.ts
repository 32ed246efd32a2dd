import { assert } from '@coracle/raft-core'
import type { Run } from '../../tasks/run.ts'
import { pause } from '../../tasks/task.ts'
import type { Segment } from '../log/segment.ts'
import type { Store } from '../mvcc/store.ts'
import { selectGcSegments } from './select-segments.ts'
import { JobThrottler, type Throttle } from './job-throttler.ts'

/** The state machine interface used by garbage collection. */
export interface GcMachine {
  /** The current store. Replaced when a snapshot is installed. */
  readonly store: Store
  /** Resolves when the in-progress command finishes. Null if no command is in progress. */
  readonly commandInProgress: Promise<void> | null
  finishSweep(run: Run): Promise<void>
}

interface PassParts {
  readonly machine: GcMachine
  readonly throttle: Throttle
  /** Starts flushing rewritten records. Returns a promise if the pass must wait for the flush. */
  readonly keepFlushing: () => Promise<void> | null
  /** Whether commands are under backpressure, in which case the pass runs unthrottled. */
  readonly isUrgent: () => boolean
}

/**
 * ```text
 * choosing ──► rewriting ◄──► resting ──► ended
 * ```
 *
 * An error, an abort or a store replacement can end the pass from any state.
 */
type PassState =
  /** Waiting for compaction to finish, then selecting the files to rewrite. */
  | { readonly name: 'choosing' }
  /** Rewriting one segment's live records. */
  | { readonly name: 'rewriting'; readonly done: Promise<void> }
  /** Paused between segments for a flush or for throttling. */
  | { readonly name: 'resting' }
  | { readonly name: 'ended' }

/**
 * A garbage collection pass, which copies live records out of selected files. It modifies only the
 * in-memory log, and old files are kept until no checkpoint references them, so a crash cannot lose
 * data.
 */
export class GcPass {
  readonly #parts: PassParts
  readonly #run: Run
  readonly #readErrors: unknown[] = []
  #state: PassState = { name: 'choosing' }

  constructor(parts: PassParts, run: Run) {
    this.#parts = parts
    this.#run = run
  }

  get state(): PassState {
    return this.#state
  }

  /**
   * Rewrites segments until garbage takes up at most the fraction `maxDeadShare` of the stored
   * bytes. Unreadable segments are skipped, and the first read error is thrown at the end.
   */
  async collect(maxDeadShare: number): Promise<void> {
    assert(this.#state.name === 'choosing', 'a garbage collection pass runs only once')
    try {
      // Wait until compaction has marked all obsolete records. Unmarked records would be copied as
      // live data.
      await this.#parts.machine.finishSweep(this.#run)
      await this.#collectStore(this.#parts.machine.store, maxDeadShare)
    } finally {
      this.#state = { name: 'ended' }
    }
  }

  async #collectStore(store: Store, maxDeadShare: number): Promise<void> {
    const { machine, throttle, keepFlushing, isUrgent } = this.#parts
    const { scheduler, signal } = this.#run
    const log = store.freezeLog()
    // Pin the segments so that a concurrent checkpoint cannot delete their files.
    const unpin = store.pins.pin(log.segments)
    const pace = new JobThrottler(store.counts, throttle)
    try {
      for (const segment of await scheduler.run(selectGcSegments(log, maxDeadShare))) {
        // Stop if the store was replaced, since its files are now obsolete.
        if (machine.store !== store) return
        const done = this.#rewrite(store, segment)
        this.#state = { name: 'rewriting', done }
        await done
        this.#state = { name: 'resting' }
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

  async #rewrite(store: Store, segment: Segment): Promise<void> {
    const { machine } = this.#parts
    const [read] = await Promise.allSettled([segment.sealed(segment.count)])
    // Yield explicitly, because the read may have completed synchronously.
    await this.#run.scheduler.run(pause())
    // The log must not change mid-command. Loop because another command may start immediately, and
    // do not await anything after this check.
    while (machine.commandInProgress !== null) await machine.commandInProgress
    // Defer the error so that the remaining files are still collected.
    if (read.status === 'rejected') this.#readErrors.push(read.reason)
    // Skip the segment if it grew during the read, or its newest records would be lost.
    else if (read.value.length === segment.usedBytes) store.rewrite(segment, read.value)
  }
}
