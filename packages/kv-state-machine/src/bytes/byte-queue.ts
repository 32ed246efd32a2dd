import { checkBytes } from '@coracle/raft-core/checks'

/**
 * Buffers incoming chunks, so that the caller can read an exact number of bytes regardless of chunk
 * boundaries.
 */
export class ByteQueue {
  readonly #chunks: Uint8Array[] = []
  #length = 0

  get length(): number {
    return this.#length
  }

  /** Appends a chunk, which must not be modified until it is fully consumed. */
  push(chunk: Uint8Array): void {
    checkBytes('a snapshot chunk', chunk)
    if (chunk.byteLength === 0) return
    this.#chunks.push(chunk)
    this.#length += chunk.byteLength
  }

  /** Consumes and returns the next `length` bytes. Returns null if fewer bytes are buffered. */
  take(length: number): Uint8Array | null {
    if (length > this.#length) return null
    this.#length -= length
    const first = this.#takeFromFirst(length)
    if (first.byteLength === length) return first
    const whole = new Uint8Array(length)
    whole.set(first)
    for (let at = first.byteLength; at < length;) {
      const part = this.#takeFromFirst(length - at)
      whole.set(part, at)
      at += part.byteLength
    }
    return whole
  }

  #takeFromFirst(maxLength: number): Uint8Array {
    const [first = new Uint8Array(0)] = this.#chunks
    if (first.byteLength > maxLength) this.#chunks[0] = first.subarray(maxLength)
    else this.#chunks.shift()
    return first.subarray(0, maxLength)
  }
}
