/**
 * Per-connection cache of decoded request headers. Once a client's HPACK table is populated, it
 * sends a few byte-identical header blocks, so most requests can skip decoding.
 */
import type { RequestHead } from '../stream/request-head.ts'

/** Largest cached block. Larger blocks are unlikely to recur. */
const MAX_BLOCK_BYTES = 512
/** Cache capacity. Clients typically use only a few methods. */
const MAX_ENTRIES = 8

interface CacheEntry {
  readonly block: Uint8Array
  readonly head: RequestHead
}

export class RequestHeadCache {
  /** The HPACK table generation for which the cached entries are valid. */
  #generation = 0
  #entries: CacheEntry[] = []
  #oldest = 0

  find(bytes: Uint8Array, start: number, end: number, generation: number): RequestHead | null {
    if (generation !== this.#generation) return null
    for (const { block, head } of this.#entries)
      if (block.length === end - start && isEqual(block, bytes, start)) return head
    return null
  }

  /** Caches a decoded block. The block must not have modified the HPACK table. */
  add(block: Uint8Array, generation: number, head: RequestHead): void {
    if (block.length > MAX_BLOCK_BYTES) return
    if (generation !== this.#generation) {
      this.#generation = generation
      this.#entries = []
      this.#oldest = 0
    }
    this.#entries[this.#oldest] = { block: new Uint8Array(block), head }
    this.#oldest = (this.#oldest + 1) % MAX_ENTRIES
  }
}

/** Compares backwards, because blocks often differ only in the path, which is near the end. */
function isEqual(block: Uint8Array, bytes: Uint8Array, start: number): boolean {
  for (let at = block.length - 1; at >= 0; at -= 1)
    if (block[at] !== bytes[start + at]) return false
  return true
}
