import type { Environment } from '@coracle/raft-core'
import { bindContext } from '@coracle/raft-core/internal'
import type { Work } from '../codec/work.ts'

/** Runs incremental tasks serially, yielding to the event loop between time slices. */
export class TimeSlicer {
  readonly #environment: Environment
  /** Resolves when all queued tasks finish. Null when idle. */
  #idle: Promise<void> | null = null
  /**
   * Runs one task step in the `AsyncLocalStorage` context captured at replica startup. Tasks can
   * serve several callers, so no caller's context may leak into a task.
   */
  readonly #step = bindContext(<Value>(work: Work<Value>) => work.next())

  constructor(environment: Environment) {
    this.#environment = environment
  }

  /** Runs a task. Completes synchronously if the queue is idle and the task never yields. */
  run<Value>(work: Work<Value>): Value | Promise<Value> {
    if (this.#idle === null) {
      const step = this.#step(work)
      if (step.done === true) return step.value
    }
    const done = this.#continue(work, this.#idle)
    const release = (): void => {
      if (this.#idle === idle) this.#idle = null
    }
    const idle = done.then(release, release)
    this.#idle = idle
    return done
  }

  async #continue<Value>(work: Work<Value>, earlier: Promise<void> | null): Promise<Value> {
    await earlier
    for (;;) {
      await new Promise<void>((resume) => this.#environment.schedule(resume))
      const step = this.#step(work)
      if (step.done === true) return step.value
    }
  }
}
