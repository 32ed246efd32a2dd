import type { PlannedPairs } from '../pairs.ts'
import type { KeyList } from './key-list.ts'
import { type ReadSource, type ReadView, readView } from './read-view.ts'
import type { Selection } from './selection.ts'

/**
 * Limits the memory that slow readers can hold. An open read view keeps old buffers alive after
 * compaction has discarded them. The view therefore expires once the store has discarded more than
 * `maxBytes` since it was opened.
 */
export class ReadViews {
  readonly #maxBytes: number
  /**
   * The open views, oldest first. Weak references let unused views be garbage-collected, so callers
   * do not need to close them.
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
    this.#views.push({ view: new WeakRef(opened), releasedBytes: this.#source.mvcc.releasedBytes })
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
