import type { Run } from '../../tasks/run.ts'
import type { Checkpoints } from '../checkpoint/checkpoints.ts'
import { MAX_UNFLUSHED_FILES } from '../sizes.ts'
import { type CleanedMachine, CleaningPass } from './cleaning-pass.ts'
import type { Throttle } from './pace.ts'

/** After a compaction, files are cleaned if more than this share of their bytes is dead. */
const MAX_DEAD_SHARE = 1 / 2
/** Above this share, commands wait for cleaning, or the files could grow without a bound. */
const BACKPRESSURE_DEAD_SHARE = 3 / 4

/** Work that nobody has asked for, and that never runs twice at once. `done` does not reject. */
type Job = { readonly name: 'idle' } | { readonly name: 'running'; readonly done: Promise<void> }

const IDLE: Job = { name: 'idle' }

/**
 * The work of a durable store between commands: flushes complete segments, sweeps after a
 * compaction, and cleans files. None of it changes what a read returns, so every member does it at
 * its own pace, and none of it is needed for durability, which rests on the Raft log.
 *
 * The disk reports every failure. After a failed read, cleaning goes on with the other segments,
 * and tries that one again after the next compaction.
 */
export class BackgroundWork {
  readonly #machine: CleanedMachine
  readonly #checkpoints: Checkpoints
  readonly #throttle: Throttle
  #flushing: Job = IDLE
  #cleaning: Job = IDLE
  /**
   * The pass of `#cleaning`, and those of `defragment`. They may overlap, because the log
   * ignores the rewrite of a segment that another pass has replaced.
   */
  readonly #passes = new Set<CleaningPass>()
  /** The compaction for which cleaning last began. Only a compaction makes records dead. */
  #cleanedRevision = -1

  constructor(machine: CleanedMachine, checkpoints: Checkpoints, throttle: Throttle) {
    this.#throttle = throttle
    this.#machine = machine
    this.#checkpoints = checkpoints
  }

  /** Starts the work that is due. */
  start(run: Run): void {
    if (run.signal.aborted || !this.#checkpoints.disk.isWritable) return
    const { compactRevision } = this.#machine.store
    if (this.#flushing.name === 'idle' && this.#unflushedFiles >= 1)
      this.#flushing = { name: 'running', done: this.#flush(run) }
    if (this.#cleaning.name === 'idle' && compactRevision !== this.#cleanedRevision)
      this.#cleaning = { name: 'running', done: this.#cleanAfterCompaction(run) }
  }

  /** What the next command has to wait for, if this work is behind. */
  get backpressure(): Promise<void> | null {
    if (this.#isFlushingBehind) return whenDone(this.#flushing)
    if (!this.#isCleaningBehind) return null
    // Commands wait for one segment and not for the whole pass, so they slow down but never stop.
    for (const { state } of this.#passes) if (state.name === 'rewriting') return state.done
    return null
  }

  /** Rewrites all segments in files with dead records. */
  defragment(run: Run): Promise<void> {
    return this.#clean(0, run)
  }

  /** Resolves when the work no longer uses the files. Its signal must have been aborted. */
  async ended(): Promise<void> {
    const rewrites = [...this.#passes].flatMap(({ state }) =>
      state.name === 'rewriting' ? [state.done] : [],
    )
    await Promise.allSettled([whenDone(this.#flushing), whenDone(this.#cleaning), ...rewrites])
  }

  /** How many files the records that are only in memory would fill. */
  get #unflushedFiles(): number {
    const { writtenBytes, flushedBytes } = this.#machine.store
    return (writtenBytes - flushedBytes) / this.#checkpoints.sizes.fileBytes
  }

  get #isFlushingBehind(): boolean {
    return this.#unflushedFiles >= MAX_UNFLUSHED_FILES
  }

  get #isCleaningBehind(): boolean {
    const { size, sizeInUse } = this.#machine.store
    return size - sizeInUse > BACKPRESSURE_DEAD_SHARE * size
  }

  async #flush(run: Run): Promise<void> {
    await this.#inBackground(this.#checkpoints.flush(this.#machine.store, run), run)
    this.#flushing = IDLE
  }

  async #cleanAfterCompaction(run: Run): Promise<void> {
    // Noted before the pass, so that a compaction during it gets a pass of its own, and so that a
    // pass that fails is not repeated in a loop.
    this.#cleanedRevision = this.#machine.store.compactRevision
    await this.#inBackground(this.#clean(MAX_DEAD_SHARE, run), run)
    this.#cleaning = IDLE
    // No further command may come to start what has become due meanwhile.
    this.start(run)
  }

  async #clean(maxDeadShare: number, run: Run): Promise<void> {
    const pass = new CleaningPass(
      {
        machine: this.#machine,
        throttle: this.#throttle,
        keepFlushing: () => this.#keepFlushing(run),
        isUrgent: () => this.#isFlushingBehind || this.#isCleaningBehind,
      },
      run,
    )
    this.#passes.add(pass)
    try {
      await pass.clean(maxDeadShare)
    } finally {
      this.#passes.delete(pass)
    }
  }

  /**
   * Rewritten records fill the memory as new ones do. Cleaning stops well below the limit at which
   * commands wait, so that it is never the cause of their waiting.
   */
  #keepFlushing(run: Run): Promise<void> | null {
    this.start(run)
    return this.#unflushedFiles >= MAX_UNFLUSHED_FILES / 4 ? whenDone(this.#flushing) : null
  }

  /** Nobody awaits this work, so its errors go to the disk's policy. A shutdown is no error. */
  async #inBackground(work: Promise<void>, { signal }: Run): Promise<void> {
    try {
      await work
    } catch (error) {
      if (!signal.aborted || error !== signal.reason) this.#checkpoints.disk.backgroundFailed(error)
    }
  }
}

function whenDone(job: Job): Promise<void> | null {
  return job.name === 'running' ? job.done : null
}
