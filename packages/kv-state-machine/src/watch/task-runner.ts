import { bindContext } from '@coracle/raft-core/internal'
import { type IoTask, runBatch } from '../tasks/task.ts'

/** Provides background tasks that deliver watch events. */
export interface TaskSource {
  readonly hasWork: boolean
  start(): IoTask<void>
}

/** Runs tasks sequentially, one batch per event-loop iteration, until no work remains. */
export class TaskRunner {
  /**
   * While true, scheduled batches do not run. Call {@link wake} after resetting the flag to false.
   */
  isSuspended = false
  readonly #work: TaskSource
  readonly #schedule: (turn: () => void) => void
  #task: IoTask<void> | null = null
  #isWaiting = false
  #isScheduled = false

  constructor(work: TaskSource, schedule: (turn: () => void) => void) {
    this.#work = work
    // The work is shared between requests, so it must not inherit the async context of the request
    // that calls `wake`.
    this.#schedule = bindContext(schedule)
  }

  /** Whether there is work that is not blocked on disk I/O. */
  get isRunnable(): boolean {
    return !this.#isWaiting && (this.#task !== null || this.#work.hasWork)
  }

  /** Schedules the next batch if there is runnable work. */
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

  /** Runs one batch synchronously. Requires `isRunnable`. */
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
