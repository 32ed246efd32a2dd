import { assert } from '@coracle/raft-core'
import type { Run } from '../../tasks/run.ts'
import { pause } from '../../tasks/task.ts'
import type { Segment } from '../log/segment.ts'
import type { Store } from '../mvcc/store.ts'
import { segmentsToClean } from './cleaning.ts'
import { Pace, type Throttle } from './pace.ts'

/** What cleaning needs of the state machine. */
export interface CleanedMachine {
  /** Replaced when the snapshot of another member is adopted. */
  readonly store: Store
  /** Resolves when the command that is partly applied is complete; null if there is none. */
  readonly commandInProgress: Promise<void> | null
  finishSweep(run: Run): Promise<void>
}

interface PassParts {
  readonly machine: CleanedMachine
  readonly throttle: Throttle
  /** Starts to flush what has been rewritten. Returns a promise if the pass has to wait for that. */
  readonly keepFlushing: () => Promise<void> | null
  /** Whether commands are being held back. The pass then takes no rests. */
  readonly isUrgent: () => boolean
}

/**
 * ```text
 * choosing ──► rewriting ◄──► resting ──► ended
 * ```
 *
 * A pass can end in any state: by an error, by its signal, or because the store was replaced.
 */
type PassState =
  /** Waits for the sweep, and picks the files. Nothing has been freed yet. */
  | { readonly name: 'choosing' }
  /** Reads one segment and writes its live records again. */
  | { readonly name: 'rewriting'; readonly done: Promise<void> }
  /** Between two segments: waits for a flush, or gives way to clients. */
  | { readonly name: 'resting' }
  | { readonly name: 'ended' }

/**
 * One round of cleaning: moves the live records out of some files. It changes only the log in
 * memory. The old files stay until a checkpoint no longer names them, so a crash at any moment of a
 * pass loses its work and nothing else.
 */
export class CleaningPass {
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
   * Cleans until at most `maxDeadShare` of the bytes in files are dead. If segments cannot be read,
   * cleans all others, and then rejects with the first error.
   */
  async clean(maxDeadShare: number): Promise<void> {
    assert(this.#state.name === 'choosing', 'a pass of cleaning runs once')
    try {
      // Until the sweep has marked them, compacted records look live, and would be copied.
      await this.#parts.machine.finishSweep(this.#run)
      await this.#cleanStore(this.#parts.machine.store, maxDeadShare)
    } finally {
      this.#state = { name: 'ended' }
    }
  }

  async #cleanStore(store: Store, maxDeadShare: number): Promise<void> {
    const { machine, throttle, keepFlushing, isUrgent } = this.#parts
    const { scheduler, signal } = this.#run
    const log = store.freezeLog()
    // A checkpoint during the pass could otherwise remove a file that is still to be read.
    const unpin = store.pins.pin(log.segments)
    const pace = new Pace(store.counts, throttle)
    try {
      for (const segment of await scheduler.run(segmentsToClean(log, maxDeadShare))) {
        // The files of a replaced store go as a whole.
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
    // The read may not have left the event loop, and a pass must not keep it for all segments.
    await this.#run.scheduler.run(pause())
    // The log must not change under a command that is partly applied. The next command can
    // begin as soon as one has ended, so the check is repeated, and nothing is awaited after it.
    while (machine.commandInProgress !== null) await machine.commandInProgress
    // One unreadable file must not keep all others from being cleaned.
    if (read.status === 'rejected') this.#readErrors.push(read.reason)
    // The last segment may have grown since the read, and would lose its newest records.
    else if (read.value.length === segment.usedBytes) store.rewrite(segment, read.value)
  }
}
