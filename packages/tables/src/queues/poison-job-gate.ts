/**
 * Isolates poison jobs. A process crash interrupts all running jobs without identifying the cause,
 * and retrying them together would exhaust everyone's attempts. Each process therefore retries one
 * suspect job at a time.
 */
import { Scope } from '../base/waiting.ts'
import type { Store } from '../commit/store.ts'

/** Maximum time that a suspect job blocks other suspect jobs. */
const MAX_HOLD_MS = 60_000

export class PoisonJobGate {
  readonly #store: Store
  #ended: Promise<void> | null = null

  constructor(store: Store) {
    this.#store = store
  }

  /** Null if a suspect job may start now. Otherwise resolves when the gate is released. */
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
