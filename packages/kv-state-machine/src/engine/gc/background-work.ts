import type { Run } from '../../tasks/run.ts'
import type { Checkpoints } from '../checkpoint/checkpoints.ts'
import { MAX_UNFLUSHED_FILES } from '../sizes.ts'
import { type GcMachine, GcPass } from './gc-pass.ts'
import type { Throttle } from './job-throttler.ts'

/**
 * Garbage collection runs after a compaction if compacted records take up more than this fraction
 * of the stored bytes.
 */
const MAX_GARBAGE_RATIO = 1 / 2
/**
 * If garbage takes up more than this fraction of the store, commands wait for garbage collection.
 * This backpressure bounds disk usage.
 */
const BACKPRESSURE_GARBAGE_RATIO = 3 / 4

/**
 * State of a background job. Only one instance of each job runs at a time. The `done` promise never
 * rejects.
 */
type Job = { readonly name: 'idle' } | { readonly name: 'running'; readonly done: Promise<void> }

const IDLE: Job = { name: 'idle' }

/**
 * Runs a durable store's background jobs: flushing segments, incremental compaction and garbage
 * collection. These jobs do not affect read results, and the Raft log provides durability, so each
 * member schedules them independently.
 *
 * Failures are reported through `Disk`. Garbage collection skips unreadable segments and retries
 * them after the next compaction.
 */
export class BackgroundWork {
  readonly #machine: GcMachine
  readonly #checkpoints: Checkpoints
  readonly #throttle: Throttle
  #flushing: Job = IDLE
  #gc: Job = IDLE
  /**
   * The garbage collection and defragmentation passes in progress. Passes can safely overlap,
   * because a pass skips segments that another pass has already rewritten.
   */
  readonly #passes = new Set<GcPass>()
  /**
   * The compacted revision when garbage collection last started. There is no new garbage until the
   * compacted revision changes.
   */
  #lastGcRevision = -1

  constructor(machine: GcMachine, checkpoints: Checkpoints, throttle: Throttle) {
    this.#throttle = throttle
    this.#machine = machine
    this.#checkpoints = checkpoints
  }

  /** Starts a flush or garbage collection if needed. */
  start(run: Run): void {
    if (run.signal.aborted || !this.#checkpoints.disk.isWritable) return
    const { compactRevision } = this.#machine.state.mvcc
    if (this.#flushing.name === 'idle' && this.#unflushedFiles >= 1)
      this.#flushing = { name: 'running', done: this.#flush(run) }
    if (this.#gc.name === 'idle' && compactRevision !== this.#lastGcRevision)
      this.#gc = { name: 'running', done: this.#collectAfterCompaction(run) }
  }

  /**
   * A promise to await before applying the next command, if flushing or garbage collection has
   * fallen behind. Otherwise null.
   */
  get backpressure(): Promise<void> | null {
    if (this.#isFlushingBehind) return whenDone(this.#flushing)
    if (!this.#isGcBehind) return null
    // Wait only until the current segment has been rewritten. Waiting for the entire garbage
    // collection pass would stall writes for too long.
    for (const { state } of this.#passes) if (state.name === 'rewriting') return state.done
    return null
  }

  /** Rewrites every file that contains compacted records. */
  defragment(run: Run): Promise<void> {
    return this.#collectGarbage(0, run)
  }

  /** Waits for background I/O to finish. The caller must abort the signal first. */
  async ended(): Promise<void> {
    const rewrites = [...this.#passes].flatMap(({ state }) =>
      state.name === 'rewriting' ? [state.done] : [],
    )
    await Promise.allSettled([whenDone(this.#flushing), whenDone(this.#gc), ...rewrites])
  }

  /** The amount of unflushed data, as a multiple of the segment file size. */
  get #unflushedFiles(): number {
    const { writtenBytes, flushedBytes } = this.#machine.state.mvcc
    return (writtenBytes - flushedBytes) / this.#checkpoints.sizes.fileBytes
  }

  get #isFlushingBehind(): boolean {
    return this.#unflushedFiles >= MAX_UNFLUSHED_FILES
  }

  get #isGcBehind(): boolean {
    const { size, sizeInUse } = this.#machine.state.mvcc
    return size - sizeInUse > BACKPRESSURE_GARBAGE_RATIO * size
  }

  async #flush(run: Run): Promise<void> {
    await this.#inBackground(this.#checkpoints.flush(this.#machine.state.mvcc, run), run)
    this.#flushing = IDLE
    // Flush the segments that filled up in the meantime, even if no further command arrives.
    this.start(run)
  }

  async #collectAfterCompaction(run: Run): Promise<void> {
    // Record the compacted revision before garbage collection starts, so that a concurrent
    // compaction triggers another pass. This also keeps a failed pass from being retried in a loop.
    this.#lastGcRevision = this.#machine.state.mvcc.compactRevision
    await this.#inBackground(this.#collectGarbage(MAX_GARBAGE_RATIO, run), run)
    this.#gc = IDLE
    // Start any remaining background work. Applying a command normally triggers this work, but an
    // idle store receives no commands.
    this.start(run)
  }

  async #collectGarbage(maxGarbageRatio: number, run: Run): Promise<void> {
    const pass = new GcPass(
      {
        machine: this.#machine,
        throttle: this.#throttle,
        keepFlushing: () => this.#keepFlushing(run),
        isUrgent: () => this.#isFlushingBehind || this.#isGcBehind,
      },
      run,
    )
    this.#passes.add(pass)
    try {
      await pass.collect(maxGarbageRatio)
    } finally {
      this.#passes.delete(pass)
    }
  }

  /**
   * Starts a flush if needed, and returns a promise if garbage collection must wait for the flush.
   * Garbage collection pauses at 25% of the unflushed data limit, so that it does not cause client
   * writes to stall.
   */
  #keepFlushing(run: Run): Promise<void> | null {
    this.start(run)
    return this.#unflushedFiles >= MAX_UNFLUSHED_FILES / 4 ? whenDone(this.#flushing) : null
  }

  /** Reports errors from a background task to `Disk`, except for aborts during shutdown. */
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
