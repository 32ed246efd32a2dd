/**
 * Isolates poison jobs, which crash the process that runs them. After a crash, it is unknown which
 * of the interrupted jobs was responsible. Each process therefore retries them one at a time, so
 * that another crash does not also fail the healthy jobs.
 */
import { AbortScope } from '@coracle/etcd-client/internal'
import type { Store } from '../commit/store.ts'

/**
 * The maximum time that a suspected poison job can block other suspected poison jobs from starting.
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
   * Acquires the lock that allows only one suspected poison job to run at a time, and returns a
   * release function. The lock must be free.
   */
  begin(): () => void {
    const scope = new AbortScope(this.#store.closed)
    const end = (): void => scope[Symbol.dispose]()
    this.#ended = this.#store.clock.sleep(MAX_HOLD_MS, scope.signal).finally(() => {
      this.#ended = null
      end()
    })
    return end
  }
}
