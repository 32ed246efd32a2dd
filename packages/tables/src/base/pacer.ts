/**
 * Splits long operations into time slices so that they do not block the event loop. An embedded
 * cluster member shares the event loop and would otherwise miss heartbeats. Requests to an embedded
 * member involve no I/O, so awaiting them does not yield to the event loop.
 */
import type { Clock } from '@coracle/etcd-client/internal'

/**
 * How long a task may run before yielding to the event loop. This is well below the 50 ms target
 * for event-loop lag, because several tasks may run in one iteration.
 */
const SLICE_MS = 4
const FEW_KEYS = 250

export class Pacer {
  readonly #clock: Clock
  #lastYield: Promise<void> = Promise.resolve()
  #yielded = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Whether any task has yielded and is waiting to resume. */
  get hasYieldedTasks(): boolean {
    return this.#yielded > 0
  }

  /**
   * Yields to the event loop. Only one task resumes per iteration, so concurrent tasks do not
   * increase event-loop lag.
   */
  async yield(): Promise<void> {
    this.#yielded++
    await (this.#lastYield = this.#lastYield.then(() => this.#clock.nextTurn()))
    this.#yielded--
  }

  /** Visits the items in order, yielding after each time slice. */
  async each<Item>(items: Iterable<Item>, visit: (item: Item) => void): Promise<void> {
    let began = this.#clock.now()
    for (const item of items) {
      if (this.#clock.now() - began > SLICE_MS) {
        await this.yield()
        began = this.#clock.now()
      }
      visit(item)
    }
  }

  async map<Item, Result>(
    items: Iterable<Item>,
    convert: (item: Item, at: number) => Result,
  ): Promise<Result[]> {
    const results: Result[] = []
    await this.each(items, (item) => results.push(convert(item, results.length)))
    return results
  }

  /** Like `map`, but processes short arrays synchronously. Use it only if `convert` is cheap. */
  mapKeys<Item, Result>(
    items: readonly Item[],
    convert: (item: Item, at: number) => Result,
  ): Result[] | Promise<Result[]> {
    return items.length <= FEW_KEYS ? items.map(convert) : this.map(items, convert)
  }
}
