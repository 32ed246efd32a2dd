import { FileRemovedError } from '../files/stored-file.ts'
import type { KeyValue } from '../key-value.ts'
import { locate, type LogView } from '../log/change-log.ts'
import type { Ref } from '../ref.ts'
import { pairAt } from './reading.ts'

/** Key-value pairs that are read lazily; an array is a valid implementation. */
export interface Pairs extends Iterable<KeyValue> {
  readonly length: number
}

/** Thrown by {@link Pairs} when their read view has expired. */
export class PairsGoneError extends Error {
  override readonly name = 'PairsGoneError'
}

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

  /** The log in use, to which data may have moved. */
  readonly #inUse: () => LogView

  constructor(maxBytes: number, inUse: () => LogView) {
    this.#maxBytes = maxBytes
    this.#inUse = inUse
  }

  /** `released` is the total number of bytes that the store has released since its creation. */
  open(view: LogView, released: number): ReadView {
    if (this.#views.length >= this.#pruneAt) {
      this.#views = this.#views.filter(({ view: each }) => each.deref() !== undefined)
      this.#pruneAt = 16 + 2 * this.#views.length
    }
    const opened = new ReadView(view, this.#inUse)
    this.#views.push({ view: new WeakRef(opened), releasedBytes: released })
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

class ReadView {
  #view: LogView | null
  readonly #inUse: () => LogView

  constructor(view: LogView, inUse: () => LogView) {
    this.#view = view
    this.#inUse = inUse
  }

  expire(): void {
    this.#view = null
  }

  /** The pairs can be iterated repeatedly; each iteration reads them again. */
  pairs(refs: readonly Ref[], keysOnly: boolean): Pairs {
    const read = (ref: Ref): KeyValue => this.#read(ref, keysOnly)
    return {
      length: refs.length,
      *[Symbol.iterator]() {
        for (const ref of refs) yield read(ref)
      },
    }
  }

  #read(ref: Ref, keysOnly: boolean): KeyValue {
    if (this.#view === null) throw expired()
    try {
      return pairAt(this.#view, ref, keysOnly)
    } catch (error) {
      if (!(error instanceof FileRemovedError)) throw error
    }
    const moved = locate(this.#inUse(), ref)
    if (moved === null) throw expired()
    return moved.segment.pair(moved.slot, keysOnly)
  }
}

function expired(): PairsGoneError {
  return new PairsGoneError(
    'the result has expired, because it retained too much compacted data: repeat the request',
  )
}
