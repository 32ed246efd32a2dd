import type { LogIndex } from '@coracle/raft-core'
import type { Deadlines } from '../state/deadlines.ts'
import type { Replicated } from '../state/interpreter.ts'

/**
 * Reconstructs the timers as they were before each `tick` entry since user code last ran. A tick arms
 * timers without advancing `changeIndex`, so a state checksum can describe any of these versions.
 */
export class TimerHistory {
  #changeIndex: LogIndex = 0
  #earlier: Omit<Deadlines, 'running'>[] = []

  beforeTick({ changeIndex, timers: { pending, earliestMs } }: Replicated): void {
    if (changeIndex !== this.#changeIndex) this.#earlier = []
    this.#changeIndex = changeIndex
    const last = this.#earlier.at(-1)
    if (last?.pending.size !== pending.size || last.earliestMs !== earliestMs)
      this.#earlier.push({ pending: new Map(pending), earliestMs })
  }

  /** Yields the current timers, and then their earlier versions. */
  *list({ changeIndex, timers }: Replicated): Generator<Deadlines> {
    yield timers
    if (changeIndex !== this.#changeIndex) return
    for (const { pending, earliestMs } of this.#earlier) {
      const running = new Map([...timers.running].filter(([name]) => !pending.has(name)))
      yield { pending, running, earliestMs }
    }
  }
}
