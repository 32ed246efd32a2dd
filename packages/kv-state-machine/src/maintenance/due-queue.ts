/** A priority queue of ids ordered by due time, with support for updates and removal. */
import { LeaseMap } from '../engine/index/lease-map.ts'

export interface DueQueue {
  readonly size: number
  /** Adds `id` to the queue, or updates its due time. */
  set(id: bigint, due: number): void
  delete(id: bigint): void
  clear(): void
  /** Removes and returns the id with the earliest due time. Returns null if nothing is due yet. */
  takeDue(now: number): bigint | null
}

export function dueQueue(): DueQueue {
  return new Heap()
}

interface Item {
  readonly id: bigint
  readonly due: number
}

/**
 * A binary min-heap with lazy deletion. It is rebuilt when stale entries outnumber live entries.
 */
class Heap implements DueQueue {
  #items: Item[] = []
  readonly #current = new LeaseMap<Item>()

  get size(): number {
    return this.#current.size
  }

  set(id: bigint, due: number): void {
    const item = { id, due }
    this.#current.set(id, item)
    this.#items.push(item)
    this.#rise(this.#items.length - 1)
    this.#removeStale()
  }

  delete(id: bigint): void {
    this.#current.delete(id)
    this.#removeStale()
  }

  clear(): void {
    this.#current.clear()
    this.#items = []
  }

  takeDue(now: number): bigint | null {
    for (;;) {
      const first = this.#items[0]
      if (first === undefined || first.due > now) return null
      this.#removeFirst()
      if (this.#current.get(first.id) !== first) continue
      this.#current.delete(first.id)
      return first.id
    }
  }

  #removeStale(): void {
    if (this.#items.length <= 2 * this.#current.size + 64) return
    // A sorted array is a valid min-heap.
    this.#items = this.#current.values().sort((a, b) => a.due - b.due)
  }

  #removeFirst(): void {
    const last = this.#items.pop()
    if (last === undefined || this.#items.length === 0) return
    this.#items[0] = last
    this.#sink(0)
  }

  #due(at: number): number {
    return this.#items[at]?.due ?? Infinity
  }

  #swap(a: number, b: number): void {
    const [itemA, itemB] = [this.#items[a], this.#items[b]]
    if (itemA === undefined || itemB === undefined) return
    this.#items[a] = itemB
    this.#items[b] = itemA
  }

  #rise(from: number): void {
    for (let at = from; at > 0;) {
      const parent = (at - 1) >> 1
      if (this.#due(parent) <= this.#due(at)) return
      this.#swap(parent, at)
      at = parent
    }
  }

  #sink(from: number): void {
    for (let at = from; ;) {
      const left = 2 * at + 1
      const child = this.#due(left + 1) < this.#due(left) ? left + 1 : left
      if (this.#due(at) <= this.#due(child)) return
      this.#swap(at, child)
      at = child
    }
  }
}
