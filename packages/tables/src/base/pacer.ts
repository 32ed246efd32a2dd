/**
 * Time-slices long operations so that they do not block the event loop. Requests to an embedded
 * member involve no I/O, so without explicit yields the member would miss heartbeats.
 */
import type { Clock } from '@coracle/etcd-client/carrier'

/**
 * Time slice length. Several slices can run in one event-loop iteration and must total well under
 * 50 ms.
 */
const SLICE_MS = 4
const FEW_KEYS = 250

export class Pacer {
  readonly #clock: Clock
  #lastTurn: Promise<void> = Promise.resolve()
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
    await (this.#lastTurn = this.#lastTurn.then(() => this.#clock.nextTurn()))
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

  /** Like `map`, for cheap per-key work. Small inputs are processed synchronously. */
  mapKeys<Item, Result>(
    items: readonly Item[],
    convert: (item: Item, at: number) => Result,
  ): Result[] | Promise<Result[]> {
    return items.length <= FEW_KEYS ? items.map(convert) : this.map(items, convert)
  }
}
