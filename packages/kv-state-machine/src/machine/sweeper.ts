import type { Run } from '../tasks/run.ts'
import { pause, type Task } from '../tasks/task.ts'
import type { Schedulers } from './schedulers.ts'
import type { StateHolder } from './state-holder.ts'

/** Batch size for background compaction, as a multiple of `sweepPerCommand`. */
const SWEEPS_PER_BATCH = 32

/** Removes the key versions that a compact command left for later. */
export class Sweeper {
  readonly #state: StateHolder
  readonly #schedulers: Schedulers

  constructor(state: StateHolder, schedulers: Schedulers) {
    this.#state = state
    this.#schedulers = schedulers
  }

  /** Finishes the pending compaction work. Commands can run between batches. */
  async finish({
    scheduler = this.#schedulers.background,
    signal,
  }: Partial<Run> = {}): Promise<void> {
    while (this.#state.store.isSweeping) {
      await (this.#state.commandInProgress ?? scheduler.run(pause()))
      await scheduler.run(this.#sweep(signal))
    }
  }

  *#sweep(signal: AbortSignal | undefined): Task<void> {
    const state = this.#state
    for (; state.store.isSweeping && state.commandInProgress === null; yield) {
      signal?.throwIfAborted()
      state.store.sweepSome(SWEEPS_PER_BATCH)
    }
  }
}
