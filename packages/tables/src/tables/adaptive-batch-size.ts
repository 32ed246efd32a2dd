/** Adapts the number of rows per transaction in bulk operations. */
import { isTablesError } from '../base/errors.ts'
import type { Store } from '../commit/store.ts'

/** Target batch duration. Kept short because a batch blocks the process's other transactions. */
const STEP_MS = 50
/** On slow networks, the target duration rises to this multiple of the fastest batch's duration. */
const OVERHEAD_FACTOR = 3
const GROWTH = 4
/** Growth factor after a failure. Kept low because each failure wastes a batch. */
const RECOVERY = 1.1

export class AdaptiveBatchSize {
  readonly #store: Store
  /**
   * The batch size and its upper limit are not rounded, so that a small growth factor still has an
   * effect at size 1.
   */
  #rows = 1
  #ceiling = Infinity
  #quickestMs = Infinity

  constructor(store: Store) {
    this.#store = store
  }

  /**
   * Runs one batch. The callback must call `begin` on each attempt to get the batch size, which is
   * halved after a conflict or a TOO_LARGE error.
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
