/** Adapts the number of rows per transaction in bulk operations. */
import { isTablesError } from '../base/errors.ts'
import type { Store } from '../commit/store.ts'

/** Target batch duration. Kept short because a batch blocks the process's other transactions. */
const STEP_MS = 50
/**
 * Multiplier for the batch time budget. The budget is the fastest batch's duration times this
 * factor, and at least `STEP_MS`. This keeps batches from shrinking on high-latency networks.
 */
const OVERHEAD_FACTOR = 3
/**
 * After this many batches, a batch of one row measures the commit latency again. A larger batch
 * cannot replace the fastest time, because the budget and the size would then raise each other.
 */
const BATCHES_PER_PROBE = 16
const GROWTH = 4
/**
 * The growth factor for the batch size after a failure. It is small because each failed batch
 * wastes work.
 */
const RECOVERY = 1.1

export class AdaptiveBatchSize {
  readonly #store: Store
  /**
   * The current batch size. It is fractional, because rounding down would stop a small size from
   * growing (1 × 1.1 would stay 1).
   */
  #rows = 1
  #ceiling = Infinity
  /** The duration of the fastest batch since the last probe, including that probe. */
  #fastestMs = Infinity
  #batchesSinceProbe = 0

  constructor(store: Store) {
    this.#store = store
  }

  /**
   * Runs one batch. Each attempt of the transaction must call `begin`, which returns the number of
   * rows to process. That number is halved after a conflict or a TOO_LARGE error.
   */
  async step<Result>(transact: (begin: () => number) => Promise<Result>): Promise<Result> {
    const { clock } = this.#store
    for (;;) {
      let began: number | undefined
      const begin = (): number => {
        if (began !== undefined) this.#halve()
        began = clock.now()
        return this.#isProbe ? 1 : Math.floor(this.#rows)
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

  get #isProbe(): boolean {
    return this.#rows < 2 || this.#batchesSinceProbe >= BATCHES_PER_PROBE
  }

  #halve(): void {
    this.#rows = this.#ceiling = Math.max(1, this.#rows / 2)
  }

  #adapt(tookMs: number): void {
    if (this.#isProbe) {
      this.#fastestMs = tookMs
      this.#batchesSinceProbe = 0
      // The duration of one row does not show whether a larger batch fits the budget.
      if (this.#rows >= 2) return
    } else {
      this.#fastestMs = Math.min(this.#fastestMs, tookMs)
      this.#batchesSinceProbe++
    }
    this.#ceiling *= RECOVERY
    const budgetMs = Math.max(STEP_MS, OVERHEAD_FACTOR * this.#fastestMs)
    const rows = this.#rows * Math.min(GROWTH, budgetMs / tookMs)
    this.#rows = Math.max(1, Math.min(rows, this.#ceiling, this.#store.maxTxnOps))
  }
}
