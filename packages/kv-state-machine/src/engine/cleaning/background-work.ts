import type { Task } from '../../tasks/task.ts'
import type { Segment } from '../log/segment.ts'
import type { Store } from '../mvcc/store.ts'
import { MAX_UNFLUSHED_FILES } from '../sizes.ts'
import type { Checkpoints } from '../checkpoint/checkpoints.ts'
import { segmentsToClean } from './cleaning.ts'
import { Pace, type Throttle } from './pace.ts'
import { nextTurn, type Run } from '../../tasks/run.ts'

/** Cleaning begins when this share of the bytes in files is dead, */
const CLEAN_FROM = 1 / 2
/** and commands wait for it from this share on. */
const BACKPRESSURE_FROM = 3 / 4
/** A batch in the background sweeps as much as this many commands. */
const SWEEPS_PER_BATCH = 32

interface Machine {
  readonly store: Store
  readonly isWithinCommand: boolean
}

/**
 * The work of a durable store between commands: stores complete segments, sweeps after a compaction,
 * and cleans files. A failure loses nothing, because every change is in the newest checkpoint or in
 * the Raft log. The work is repeated later, and if the disk still fails, so does the next checkpoint.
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
    if (run.signal.aborted) return
    const { store } = this.#machine
    if (this.#flushing === null && this.#unflushedFiles >= 1) this.#flushing = this.#store(run)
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
    await Promise.all([this.#flushing, this.#cleaning, this.#step])
  }

  get #unflushedFiles(): number {
    const { writtenBytes, flushedBytes } = this.#machine.store
    return (writtenBytes - flushedBytes) / this.#checkpoints.sizes.fileBytes
  }

  async #store(run: Run): Promise<void> {
    await Promise.allSettled([this.#checkpoints.flush(this.#machine.store, run)])
    this.#flushing = null
  }

  async #cleanAfterCompaction(run: Run): Promise<void> {
    this.#cleanedRevision = this.#machine.store.compactRevision
    await Promise.allSettled([this.#clean(CLEAN_FROM, run)])
    this.#cleaning = null
    this.start(run)
  }

  async #clean(maxDeadShare: number, run: Run): Promise<void> {
    const { store } = this.#machine
    while (store.isSweeping) {
      await nextTurn(run)
      await run.scheduler.run(this.#sweep(store, run))
    }
    const log = store.freezeLog()
    const release = this.#checkpoints.hold(log)
    const pace = new Pace(store.counts, this.#throttle)
    try {
      for (const segment of await run.scheduler.run(segmentsToClean(log, maxDeadShare))) {
        if (this.#machine.store !== store) return
        const step = this.#cleanSegment(store, segment, run)
        this.#step = Promise.allSettled([step])
        await step
        this.start(run)
        // Cleaning must not be the cause of backpressure.
        if (this.#unflushedFiles >= MAX_UNFLUSHED_FILES / 4) await this.#flushing
        if (this.backpressure === null) await pace.after(segment.usedBytes)
      }
    } finally {
      this.#step = null
      release()
    }
  }

  *#sweep(store: Store, { signal }: Run): Task<void> {
    for (; store.isSweeping && !this.#machine.isWithinCommand && !signal.aborted; yield)
      store.sweepSome(SWEEPS_PER_BATCH)
  }

  async #cleanSegment(store: Store, segment: Segment, run: Run): Promise<void> {
    const loaded = await segment.load()
    do await nextTurn(run)
    while (this.#machine.isWithinCommand)
    store.rewrite(segment, loaded)
  }
}
