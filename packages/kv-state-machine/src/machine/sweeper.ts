import type { Run } from '../tasks/run.ts'
import { type IoScheduler, synchronous } from '../tasks/scheduler.ts'
import { pause, type Task } from '../tasks/task.ts'
import type { Reads } from './reads.ts'
import type { Schedulers } from './schedulers.ts'
import type { StateHolder } from './state-holder.ts'

/** Batch size for background compaction, as a multiple of `sweepPerCommand`. */
const SWEEPS_PER_BATCH = 32

interface SweeperParts {
  readonly schedulers: Schedulers
  readonly reads: Reads
  readonly onBackgroundError: (error: unknown) => void
}

/**
 * Removes the key versions that a compact command left for later. Its progress affects no result,
 * snapshot or hash, so each member sweeps at its own pace.
 */
export class Sweeper {
  readonly #state: StateHolder
  readonly #parts: SweeperParts
  readonly #stopped = new AbortController()
  #isRunning = false

  constructor(state: StateHolder, parts: SweeperParts) {
    this.#state = state
    this.#parts = parts
  }

  /**
   * Finishes the pending compaction work in the background. Later commands also advance it, but a
   * store that is idle or has reached its quota receives none. Does nothing without an event loop,
   * because the work could then not be divided into time slices.
   */
  start(): void {
    if (this.#isRunning || !this.#state.mvcc.isSweeping) return
    const scheduler = this.#parts.schedulers.background
    if (scheduler !== synchronous) this.#run(scheduler).catch(this.#parts.onBackgroundError)
  }

  /** Permanently stops the background work. */
  stop(): void {
    this.#stopped.abort()
  }

  /** Finishes the pending compaction work. Commands can run between batches. */
  async finish(run: Partial<Run> = {}): Promise<void> {
    const { scheduler = this.#parts.schedulers.background, signal } = run
    while (this.#state.mvcc.isSweeping) {
      await (this.#state.commandInProgress ?? scheduler.run(pause()))
      await scheduler.run(this.#sweep(signal))
    }
  }

  async #run(scheduler: IoScheduler): Promise<void> {
    const { signal } = this.#stopped
    this.#isRunning = true
    try {
      // Check again, because another compaction can begin before this function resumes.
      while (this.#state.mvcc.isSweeping) await this.finish({ scheduler, signal })
    } catch (error) {
      if (error !== signal.reason) throw error
    } finally {
      this.#isRunning = false
    }
  }

  *#sweep(signal: AbortSignal | undefined): Task<void> {
    const state = this.#state
    for (; state.mvcc.isSweeping && state.commandInProgress === null; yield) {
      signal?.throwIfAborted()
      state.mvcc.sweepSome(SWEEPS_PER_BATCH)
      this.#parts.reads.expireOldest()
    }
  }
}
