import { bindContext } from '@coracle/raft-core'
import { type IoTask, runBatch } from '../tasks/task.ts'

/** The work of watchers, which the streams lend their event loop. */
export interface TurnWork {
  /** Whether there is something to start. */
  readonly hasWork: boolean
  start(): IoTask<void>
}

/** Runs one task at a time, a batch in each turn, and starts the next while there is work. */
export class Turns {
  /** Scheduled turns do nothing while this is set. Call {@link wake} afterwards. */
  isSuspended = false
  readonly #work: TurnWork
  readonly #schedule: (turn: () => void) => void
  #task: IoTask<void> | null = null
  #isWaiting = false
  #isScheduled = false

  constructor(work: TurnWork, schedule: (turn: () => void) => void) {
    this.#work = work
    // A turn serves all watchers, not the caller that has woken it.
    this.#schedule = bindContext(schedule)
  }

  /** There is work, and it does not wait for the disk. */
  get isRunnable(): boolean {
    return !this.#isWaiting && (this.#task !== null || this.#work.hasWork)
  }

  /** Call when there may be new work. */
  wake(): void {
    if (this.#isScheduled || !this.isRunnable) return
    this.#isScheduled = true
    this.#schedule(() => {
      this.#isScheduled = false
      if (this.isSuspended) return
      if (this.isRunnable) this.step()
      this.wake()
    })
  }

  /** Runs a batch now. The work must be runnable. */
  step(): void {
    const end = runBatch((this.#task ??= this.#work.start()))
    if (end instanceof Promise) {
      this.#isWaiting = true
      end.then(this.#resume, this.#resume)
    } else if (end !== null) this.#task = null
  }

  readonly #resume = (): void => {
    this.#isWaiting = false
    this.wake()
  }
}
