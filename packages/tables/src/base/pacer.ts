/**
 * Keeps long work from holding the event loop. A member in the same process answers without a socket, so
 * nothing else would ever yield, and the member would miss its heartbeats.
 */
import type { Clock } from '@coracle/etcd-client/carrier'

/** A few stages of one call may follow each other in a turn, and must stay well below 50 ms together. */
const SLICE_MS = 4
const FEW_KEYS = 250

export class Pacer {
  readonly #clock: Clock
  #lastTurn: Promise<void> = Promise.resolve()
  #resting = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Whether some work will go on by itself in a later turn. */
  get isResting(): boolean {
    return this.#resting > 0
  }

  /** Each waiter gets a turn of its own, so ten long calls hold the loop no longer than one. */
  async rest(): Promise<void> {
    this.#resting++
    await (this.#lastTurn = this.#lastTurn.then(() => this.#clock.nextTurn()))
    this.#resting--
  }

  /** Visits the items in order, and rests after each slice of time. */
  async each<Item>(items: Iterable<Item>, visit: (item: Item) => void): Promise<void> {
    let began = this.#clock.now()
    for (const item of items) {
      if (this.#clock.now() - began > SLICE_MS) {
        await this.rest()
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

  /** As `map`, for work that does not grow with the values. A few keys are not worth a look at the clock. */
  mapKeys<Item, Result>(
    items: readonly Item[],
    convert: (item: Item, at: number) => Result,
  ): Result[] | Promise<Result[]> {
    return items.length <= FEW_KEYS ? items.map(convert) : this.map(items, convert)
  }
}
