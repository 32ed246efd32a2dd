import type { PlannedPairs } from '../pairs.ts'
import type { KeyList } from './key-list.ts'
import { type ReadSource, type ReadView, readView } from './read-view.ts'
import type { Selection } from './selection.ts'

/**
 * The read views of results that are still being read. A view retains data that the store has
 * compacted since. All views together retain at most what was released since the oldest was taken,
 * so the oldest expire when that exceeds the limit, however slow their readers are.
 */
export class ReadViews {
  readonly #maxBytes: number
  /**
   * The oldest first. Weak references: a result need not be closed, garbage collection removes it.
   */
  #views: { readonly view: WeakRef<ReadView>; readonly releasedBytes: number }[] = []
  #pruneAt = 16

  readonly #source: ReadSource

  constructor(maxBytes: number, source: ReadSource) {
    this.#maxBytes = maxBytes
    this.#source = source
  }

  open(plan: Selection | KeyList): PlannedPairs {
    if (this.#views.length >= this.#pruneAt) {
      this.#views = this.#views.filter(({ view: each }) => each.deref() !== undefined)
      this.#pruneAt = 16 + 2 * this.#views.length
    }
    const opened = readView(plan, this.#source)
    this.#views.push({ view: new WeakRef(opened), releasedBytes: this.#source.store.releasedBytes })
    return opened
  }

  expireOldest(released: number): void {
    for (;;) {
      const oldest = this.#views[0]
      if (oldest === undefined || released - oldest.releasedBytes <= this.#maxBytes) return
      oldest.view.deref()?.expire()
      this.#views.shift()
    }
  }
}
