/** V8 keeps arrays up to this length on its heap. A longer one costs ten times as much to create. */
export const MAX_ON_HEAP_BYTES = 64

/**
 * Allocates small byte arrays from shared blocks, which is cheaper than one ArrayBuffer per array.
 * Blocks are kept small, because a block cannot be freed while any array in it is still referenced.
 */
export class BytePool {
  /** Longer arrays get their own buffer. */
  readonly maxSharedBytes: number
  readonly #blockBytes: number
  #block = new Uint8Array(0)
  /** Cached, because reading `#block.buffer` is a call into the runtime. */
  #buffer = this.#block.buffer
  #used = 0

  constructor(blockBytes = 8_192) {
    this.#blockBytes = blockBytes
    this.maxSharedBytes = blockBytes / 8
  }

  /** Allocates a zero-filled array of `length` bytes. */
  take(length: number): Uint8Array {
    if (length > this.maxSharedBytes) return new Uint8Array(length)
    if (this.#used + length > this.#block.length) {
      this.#block = new Uint8Array(this.#blockBytes)
      this.#buffer = this.#block.buffer
      this.#used = 0
    }
    const at = this.#used
    this.#used = at + length
    return new Uint8Array(this.#buffer, at, length)
  }
}
