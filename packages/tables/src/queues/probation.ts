/**
 * A job that kills its process takes those beside it along, and nobody knows which one it was. If they all
 * ran together again, they would all use up their attempts. So a process runs one such suspect at a time.
 */
import { Scope } from '../base/waiting.ts'
import type { Store } from '../commit/store.ts'

/** A suspect that has run for so long holds up no other. */
const PROBATION_MS = 60_000

export class Probation {
  readonly #store: Store
  #ended: Promise<void> | null = null

  constructor(store: Store) {
    this.#store = store
  }

  /** Null if a suspect may run now. Otherwise resolves when that is worth asking again. */
  get ended(): Promise<void> | null {
    return this.#ended
  }

  /** Takes the place, which must be free. The result gives it back. */
  begin(): () => void {
    const scope = new Scope(this.#store.closed)
    const end = (): void => scope[Symbol.dispose]()
    this.#ended = this.#store.clock.sleep(PROBATION_MS, scope.signal).finally(() => {
      this.#ended = null
      end()
    })
    return end
  }
}
