/**
 * Isolates jobs that may crash the process (poison jobs). After a crash, any of the interrupted
 * jobs could be the cause. Each process retries these jobs one at a time, so that healthy jobs do
 * not use up their attempts.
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

  /** Acquires the gate, which must be free, and returns a release function. */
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
