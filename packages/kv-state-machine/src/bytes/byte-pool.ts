const BLOCK_BYTES = 8192
const LARGEST = BLOCK_BYTES / 8

/**
 * Allocates small byte arrays from shared blocks, which is cheaper than one ArrayBuffer per array.
 * Blocks are kept small, because a block cannot be freed while any array in it is still referenced.
 */
export class BytePool {
  #block = new Uint8Array(0)
  #used = 0

  /** Allocates a zero-filled array of `length` bytes. */
  take(length: number): Uint8Array {
    if (length > LARGEST) return new Uint8Array(length)
    if (this.#used + length > this.#block.length) {
      this.#block = new Uint8Array(BLOCK_BYTES)
      this.#used = 0
    }
    const at = this.#used
    this.#used = at + length
    return new Uint8Array(this.#block.buffer, at, length)
  }
}
