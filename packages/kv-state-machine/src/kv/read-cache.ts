import type { Ref } from '../engine/ref.ts'

/**
 * When the cache is full, only every nth miss is cached. This keeps scans from evicting the working
 * set, and limits garbage collection overhead when the hit rate is low.
 */
const ADMISSION_INTERVAL = 16
/** Entries larger than `maxBytes / MIN_ENTRIES` are not cached. */
const MIN_ENTRIES = 64
/**
 * The maximum number of recently used entries to skip during eviction, which bounds the cost of an
 * insert.
 */
const MAX_SECOND_CHANCES = 16

interface Entry<Value> {
  readonly value: Value
  readonly bytes: number
  isUsed: boolean
}

/**
 * A size-limited cache of decoded key versions, with second-chance (CLOCK) eviction. Versions are
 * immutable, so entries never need to be invalidated. Cache keys are unique only within one store,
 * so each store needs its own cache.
 */
export class ReadCache<Value> {
  readonly #entries = new Map<Ref, Entry<Value>>()
  readonly #maxBytes: number
  #bytes = 0
  #misses = 0
  /**
   * An iterator positioned at the oldest entry. It is reused because, in V8, a new Map iterator
   * must skip over all deleted entries.
   */
  #oldest: Iterator<[Ref, Entry<Value>]> | null = null

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes
  }

  get(ref: Ref): Value | undefined {
    const entry = this.#entries.get(ref)
    if (entry !== undefined) entry.isUsed = true
    return entry?.value
  }

  /** Records a cache miss, and returns whether the value should be cached. */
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
