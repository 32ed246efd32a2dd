import type { Run } from '../../tasks/run.ts'
import { pause } from '../../tasks/task.ts'
import type { Checkpoints } from '../checkpoint/checkpoints.ts'
import type { Segment } from '../log/segment.ts'
import type { Store } from '../mvcc/store.ts'
import { MAX_UNFLUSHED_FILES } from '../sizes.ts'
import { segmentsToClean } from './cleaning.ts'
import { Pace, type Throttle } from './pace.ts'

/** Cleaning begins when this share of the bytes in files is dead, */
const CLEAN_FROM = 1 / 2
/** and commands wait for it from this share on. */
const BACKPRESSURE_FROM = 3 / 4
interface Machine {
  readonly store: Store
  /** Resolves when the command that is partly applied is complete; null if there is none. */
  readonly commandInProgress: Promise<void> | null
  finishSweep(run: Run): Promise<void>
}

/**
 * The work of a durable store between commands: flushes complete segments, sweeps after a compaction,
 * and cleans files. The disk reports every failure. After a failed read, cleaning goes on with the
 * other segments, and tries that one again after the next compaction.
 */
export class BackgroundWork {
  readonly #machine: Machine
  readonly #checkpoints: Checkpoints
  readonly #throttle: Throttle
  #flushing: Promise<void> | null = null
  #cleaning: Promise<void> | null = null
  /** The cleaning of one segment. */
  #step: Promise<unknown> | null = null
  /** The compaction after which the files were last cleaned. */
  #cleanedRevision = -1

  constructor(machine: Machine, checkpoints: Checkpoints, throttle: Throttle) {
    this.#throttle = throttle
    this.#machine = machine
    this.#checkpoints = checkpoints
  }

  /** Starts the work that is due. */
  start(run: Run): void {
    if (run.signal.aborted || !this.#checkpoints.disk.isWritable) return
    const { store } = this.#machine
    if (this.#flushing === null && this.#unflushedFiles >= 1) this.#flushing = this.#flush(run)
    if (this.#cleaning === null && store.compactRevision !== this.#cleanedRevision)
      this.#cleaning = this.#cleanAfterCompaction(run)
  }

  /** What the next command has to wait for, if this work is behind. */
  get backpressure(): Promise<unknown> | null {
    if (this.#unflushedFiles >= MAX_UNFLUSHED_FILES) return this.#flushing
    const { size, sizeInUse } = this.#machine.store
    return size - sizeInUse > BACKPRESSURE_FROM * size ? this.#step : null
  }

  /** Rewrites all segments in files with dead records. */
  defragment(run: Run): Promise<void> {
    return this.#clean(0, run)
  }

  /** Resolves when the work has ended, after its signal was aborted. */
  async ended(): Promise<void> {
    await Promise.allSettled([this.#flushing, this.#cleaning, this.#step])
  }

  get #unflushedFiles(): number {
    const { writtenBytes, flushedBytes } = this.#machine.store
    return (writtenBytes - flushedBytes) / this.#checkpoints.sizes.fileBytes
  }

  /** Nobody awaits this work, so its errors go to the disk's policy. */
  async #inBackground(work: Promise<void>, { signal }: Run): Promise<void> {
    try {
      await work
    } catch (error) {
      if (!signal.aborted || error !== signal.reason) this.#checkpoints.disk.backgroundFailed(error)
    }
  }

  async #flush(run: Run): Promise<void> {
    await this.#inBackground(this.#checkpoints.flush(this.#machine.store, run), run)
    this.#flushing = null
  }

  async #cleanAfterCompaction(run: Run): Promise<void> {
    this.#cleanedRevision = this.#machine.store.compactRevision
    await this.#inBackground(this.#clean(CLEAN_FROM, run), run)
    this.#cleaning = null
    this.start(run)
  }

  async #clean(maxDeadShare: number, run: Run): Promise<void> {
    await this.#machine.finishSweep(run)
    const { store } = this.#machine
    const log = store.freezeLog()
    const unpin = store.pins.pin(log.segments)
    const errors: unknown[] = []
    const pace = new Pace(store.counts, this.#throttle)
    try {
      for (const segment of await run.scheduler.run(segmentsToClean(log, maxDeadShare))) {
        if (this.#machine.store !== store) return
        this.#step = this.#cleanSegment(store, segment, errors, run)
        await this.#step
        run.signal.throwIfAborted()
        this.start(run)
        // Cleaning must not be the cause of backpressure.
        if (this.#unflushedFiles >= MAX_UNFLUSHED_FILES / 4) await this.#flushing
        if (this.backpressure === null) await pace.after(segment.usedBytes)
      }
    } finally {
      this.#step = null
      unpin()
    }
    if (errors.length > 0) throw errors[0]
  }

  /** Adds the error of a read to `errors`: one unreadable file must not keep all others. */
  async #cleanSegment(store: Store, segment: Segment, errors: unknown[], run: Run): Promise<void> {
    const [read] = await Promise.allSettled([segment.sealed(segment.count)])
    await run.scheduler.run(pause())
    while (this.#machine.commandInProgress !== null) await this.#machine.commandInProgress
    if (read.status === 'rejected') errors.push(read.reason)
    else if (read.value.length === segment.usedBytes) store.rewrite(segment, read.value)
  }
}
