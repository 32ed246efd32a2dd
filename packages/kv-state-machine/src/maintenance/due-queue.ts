/** A priority queue of ids ordered by due time, with support for updates and removal. */
import TinyQueue from 'tinyqueue'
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
  #items = new TinyQueue<Item>([], byDue)
  readonly #current = new LeaseMap<Item>()

  get size(): number {
    return this.#current.size
  }

  set(id: bigint, due: number): void {
    const item = { id, due }
    this.#current.set(id, item)
    this.#items.push(item)
    this.#removeStale()
  }

  delete(id: bigint): void {
    this.#current.delete(id)
    this.#removeStale()
  }

  clear(): void {
    this.#current.clear()
    this.#items = new TinyQueue([], byDue)
  }

  takeDue(now: number): bigint | null {
    for (;;) {
      const first = this.#items.peek()
      if (first === undefined || first.due > now) return null
      this.#items.pop()
      if (this.#current.get(first.id) !== first) continue
      this.#current.delete(first.id)
      return first.id
    }
  }

  #removeStale(): void {
    if (this.#items.length <= 2 * this.#current.size + 64) return
    this.#items = new TinyQueue(this.#current.values(), byDue)
  }
}

function byDue(a: Item, b: Item): number {
  return a.due - b.due
}
