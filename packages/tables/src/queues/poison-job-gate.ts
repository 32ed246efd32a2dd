/**
 * Isolates poison jobs, which crash the process that runs them. After a crash, it is unknown which
 * of the interrupted jobs was responsible. Each process therefore retries them one at a time, so
 * that another crash does not also fail the healthy jobs.
 */
import { Scope } from '../base/waiting.ts'
import type { Store } from '../commit/store.ts'

/**
 * Jobs interrupted by a crash are retried one at a time. After this long, the next job may start
 * even if the current job is still running.
 */
const MAX_HOLD_MS = 60_000

export class PoisonJobGate {
  readonly #store: Store
  #ended: Promise<void> | null = null

  constructor(store: Store) {
    this.#store = store
  }

  /** Resolves when the next suspected poison job may start. Null if there is no need to wait. */
  get ended(): Promise<void> | null {
    return this.#ended
  }

  /**
   * Blocks other suspected poison jobs from starting, and returns a function that unblocks them.
   * Must not be called while they are already blocked.
   */
  begin(): () => void {
    const scope = new Scope(this.#store.closed)
    const end = (): void => scope[Symbol.dispose]()
    this.#ended = this.#store.clock.sleep(MAX_HOLD_MS, scope.signal).finally(() => {
      this.#ended = null
      end()
    })
    return end
  }
}
