import type { Ref } from '../engine/ref.ts'

/**
 * A full cache admits only one miss in this many. Otherwise, a scan would evict the working set,
 * and uniform access to a large store would spend more on garbage collection than hits save.
 */
const ADMISSION_INTERVAL = 16
/** Limits the size of one entry to a fraction of the cache. */
const MIN_ENTRIES = 64
/** Bounds the work of one insertion when every entry has been used. */
const MAX_SECOND_CHANCES = 16

interface Entry<Value> {
  readonly value: Value
  readonly bytes: number
  isUsed: boolean
}

/**
 * A size-limited cache of decoded key versions. Versions are immutable, so writes invalidate
 * nothing. References are unique only within one store, so a new store needs a new cache.
 *
 * Eviction uses the second-chance algorithm, in which a hit only sets a flag.
 */
export class ReadCache<Value> {
  readonly #entries = new Map<Ref, Entry<Value>>()
  readonly #maxBytes: number
  #bytes = 0
  #misses = 0
  /** Points at the oldest entry. A new iterator would have to skip all deleted slots first. */
  #oldest: Iterator<[Ref, Entry<Value>]> | null = null

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes
  }

  get(ref: Ref): Value | undefined {
    const entry = this.#entries.get(ref)
    if (entry !== undefined) entry.isUsed = true
    return entry?.value
  }

  /** Records a miss, and returns whether the caller should add the value. */
  admits(bytes: number): boolean {
    if (bytes > this.#maxBytes / MIN_ENTRIES) return false
    return this.#bytes + bytes <= this.#maxBytes || ++this.#misses % ADMISSION_INTERVAL === 0
  }

  add(ref: Ref, value: Value, bytes: number): void {
    if (this.#entries.has(ref)) return
    this.#entries.set(ref, { value, bytes, isUsed: false })
    this.#bytes += bytes
    for (let chances = MAX_SECOND_CHANCES; this.#bytes > this.#maxBytes; chances--) {
      this.#oldest ??= this.#entries.entries()
      const [oldest, entry] = this.#oldest.next().value as [Ref, Entry<Value>]
      this.#entries.delete(oldest)
      if (entry.isUsed && chances > 0) this.#entries.set(oldest, entry)
      else this.#bytes -= entry.bytes
      entry.isUsed = false
    }
  }
}
