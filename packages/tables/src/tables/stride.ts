/** Long work goes in steps, each of which is a transaction. This finds out how many rows a step should take. */
import { isTablesError } from '../base/errors.ts'
import type { Store } from '../commit/store.ts'

/** The other transactions of the process wait for a step. */
const STEP_MS = 50
/** Over a slow network, a step may take this many times as long as the quickest, which has had few rows. */
const OVERHEAD_FACTOR = 3
const GROWTH = 4
/** After a setback the size grows slowly, since the next one wastes a step. */
const RECOVERY = 1.1

export class Stride {
  readonly #store: Store
  /** Both have fractions, so that they can grow slowly from 1. */
  #rows = 1
  #ceiling = Infinity
  #quickestMs = Infinity

  constructor(store: Store) {
    this.#store = store
  }

  /**
   * Makes one step, and repeats it with fewer rows while it is too large. Each run of the transaction's body
   * calls `begin` for its number of rows, so one that has met a conflict takes fewer.
   */
  async step<Result>(transact: (begin: () => number) => Promise<Result>): Promise<Result> {
    const { clock } = this.#store
    for (;;) {
      let began: number | undefined
      const begin = (): number => {
        if (began !== undefined) this.#halve()
        began = clock.now()
        return Math.floor(this.#rows)
      }
      try {
        const result = await transact(begin)
        this.#adapt(clock.now() - (began as number))
        return result
      } catch (error) {
        if (!isTablesError(error, 'TOO_LARGE') || this.#rows < 2) throw error
        this.#halve()
      }
    }
  }

  #halve(): void {
    this.#rows = this.#ceiling = Math.max(1, this.#rows / 2)
  }

  #adapt(tookMs: number): void {
    this.#quickestMs = Math.min(this.#quickestMs, tookMs)
    this.#ceiling *= RECOVERY
    const budgetMs = Math.max(STEP_MS, OVERHEAD_FACTOR * this.#quickestMs)
    const rows = this.#rows * Math.min(GROWTH, budgetMs / tookMs)
    this.#rows = Math.max(1, Math.min(rows, this.#ceiling, this.#store.maxTxnOps))
  }
}
