/** An order-sensitive hash of all events, used to verify determinism. */
export class Fingerprint {
  #high = 0x811c9dc5 | 0
  #low = 0x1b873593

  add(text: string): void {
    // This is a hot path, and a local variable is faster than the private fields.
    let hash = 0x811c9dc5 | 0
    for (let at = 0; at < text.length; at++)
      hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193)
    this.#mix(hash)
    this.#mix(-1)
  }

  addBytes(bytes: Uint8Array): void {
    for (const byte of bytes) this.#mix(byte)
    this.#mix(-1)
  }

  /** Hashes a value composed of strings, integers, booleans, arrays and plain objects. */
  addData(data: unknown): void {
    if (typeof data === 'string') this.add(data)
    else if (typeof data === 'number') {
      this.#mix(data | 0)
      this.#mix(Math.floor(data / 2 ** 32) | 0)
    } else if (typeof data === 'object' && data !== null) {
      for (const value of Object.values(data)) this.addData(value)
      this.#mix(-2)
    } else this.add(String(data))
  }

  #mix(value: number): void {
    this.#high = Math.imul(this.#high ^ value, 0x01000193)
    this.#low = Math.imul(this.#low ^ value, 0x85ebca6b) ^ (this.#high >>> 13)
  }

  /** Returns the hash as 16 hexadecimal digits. */
  toString(): string {
    return [this.#high, this.#low]
      .map((half) => (half >>> 0).toString(16).padStart(8, '0'))
      .join('')
  }
}
