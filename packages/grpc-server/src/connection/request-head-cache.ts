/**
 * A cache of decoded request heads per connection. Once the HPACK table of a client is filled, it
 * repeats a few header blocks byte by byte, so that most requests need no decoding.
 */
import type { RequestHead } from '../stream/request-head.ts'

/** Longer blocks are unlikely to be repeated. */
const MAX_BLOCK_BYTES = 512
/** Number of entries: clients alternate between a few kinds of calls. */
const MAX_ENTRIES = 8

interface CacheEntry {
  readonly block: Uint8Array
  readonly head: RequestHead
}

export class RequestHeadCache {
  /** The generation of the HPACK table, on which the meaning of the bytes depends. */
  #generation = 0
  #entries: CacheEntry[] = []
  #oldest = 0

  find(bytes: Uint8Array, start: number, end: number, generation: number): RequestHead | null {
    if (generation !== this.#generation) return null
    for (const { block, head } of this.#entries)
      if (block.length === end - start && isEqual(block, bytes, start)) return head
    return null
  }

  /**
   * Only for blocks that did not change the HPACK table: decoded again, they give the same fields.
   */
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

/** Compares from the end: the path is often the only literal, and comes late. */
function isEqual(block: Uint8Array, bytes: Uint8Array, start: number): boolean {
  for (let at = block.length - 1; at >= 0; at -= 1)
    if (block[at] !== bytes[start + at]) return false
  return true
}
