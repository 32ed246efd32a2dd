import type { Environment } from '@coracle/raft-core'

/** The most items that `forEach` pays for in advance, so that it does not wait once per item. */
export const ITEMS_PER_STEP = 256
/** A refill is scheduled at this share of the limit, so light work rarely schedules, and never waits. */
const REFILL_SHARE = 1 / 8

/**
 * Limits the work that many callers do together in one event-loop iteration, so that they cannot
 * delay the node's heartbeats. A unit is about a microsecond, such as copying a small pair or 1 KiB.
 * Once the budget is spent, callers continue in later iterations, in FIFO order.
 *
 * The queue has at most one entry for each waiting call.
 */
export class WorkBudget {
  readonly environment: Pick<Environment, 'schedule'>
  readonly #limit: number
  readonly #waiting: { readonly cost: number; readonly resolve: () => void }[] = []
  #spent = 0

  constructor(environment: Pick<Environment, 'schedule'>, limit: number) {
    this.environment = environment
    this.#limit = limit
  }

  /** Pays for work that the caller does now. Returns false if the budget is already spent. */
  trySpend(cost: number): boolean {
    if (this.#spent >= this.#limit) return false
    const refillAt = this.#limit * REFILL_SHARE
    const isScheduled = this.#spent >= refillAt
    this.#spent += cost
    if (!isScheduled && this.#spent >= refillAt) this.environment.schedule(() => this.#refill())
    return true
  }

  /** Pays for work, and calls a promise's `resolve` function when the work may start. */
  admit(cost: number, resolve: () => void): void {
    if (this.trySpend(cost)) resolve()
    else this.#waiting.push({ cost, resolve })
  }

  spend(cost: number): Promise<void> {
    return new Promise((resolve) => this.admit(cost, resolve))
  }

  /** Visits all items in order, and pays for each. */
  async forEach<Item>(
    items: Iterable<Item> & { readonly length: number },
    visit: (item: Item) => unknown,
    costOf: (item: Item) => number = () => 1,
  ): Promise<void> {
    let left = items.length
    let credit = 0
    for (const item of items) {
      const cost = costOf(item)
      if (credit >= cost) credit -= cost
      else if (!this.trySpend(cost)) {
        credit = Math.min(left, ITEMS_PER_STEP) - 1
        await this.spend(cost + credit)
      }
      left -= 1
      visit(item)
    }
  }

  #refill(): void {
    this.#spent = 0
    let admitted = 0
    for (const { cost, resolve } of this.#waiting) {
      if (!this.trySpend(cost)) break
      resolve()
      admitted += 1
    }
    this.#waiting.splice(0, admitted)
  }
}
