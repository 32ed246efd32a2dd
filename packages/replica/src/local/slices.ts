import { bindContext, type Environment } from '@coracle/raft-core'
import type { Work } from '../codec/work.ts'

/** Does one piece of work at a time, and gives the event loop a turn between its slices. */
export class Slices {
  readonly #environment: Environment
  /** Resolves when all work so far has ended; null if it has. */
  #idle: Promise<void> | null = null
  /** The work runs functions of the machine, and what it computes serves every caller. */
  readonly #step = bindContext(<Value>(work: Work<Value>) => work.next())

  constructor(environment: Environment) {
    this.#environment = environment
  }

  /** Work of a single slice is done at once, unless other work is under way. */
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
