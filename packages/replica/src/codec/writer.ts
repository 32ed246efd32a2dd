/**
 * CBOR major types (RFC 8949, section 3.1). They occupy the top three bits of an item's first byte.
 */
export const MAJOR = {
  unsigned: 0x00,
  negative: 0x20,
  bytes: 0x40,
  text: 0x60,
  array: 0x80,
  map: 0xa0,
  tag: 0xc0,
  simple: 0xe0,
} as const

/** Maximum size of an encoded number or item header. */
export const HEAD_BYTES = 9

const FLOAT_64 = 0xfb
/**
 * CBOR stores integers below 24 directly in an item's initial byte. The values 24 to 27 mean that
 * the integer follows in 1, 2, 4 or 8 bytes.
 */
const ONE_BYTE = 24
const FIRST_CHUNK_BYTES = 512
const CHUNK_BYTES = 256 << 10

/** Writes CBOR items to a list of chunks, which avoids copying as the output grows. */
export class Writer {
  readonly #full: Uint8Array[] = []
  #fullBytes = 0
  #chunk = Buffer.allocUnsafe(FIRST_CHUNK_BYTES)
  #at = 0

  get length(): number {
    return this.#fullBytes + this.#at
  }

  get chunks(): readonly Uint8Array[] {
    return [...this.#full, this.#chunk.subarray(0, this.#at)]
  }

  head(major: number, argument: number): void {
    const chunk = this.#reserve(HEAD_BYTES)
    if (argument < ONE_BYTE) {
      chunk[this.#at++] = major | argument
      return
    }
    const size = argument < 2 ** 8 ? 0 : argument < 2 ** 16 ? 1 : argument < 2 ** 32 ? 2 : 3
    let at = this.#at
    chunk[at++] = major | (ONE_BYTE + size)
    if (size === 3) at = chunk.writeUInt32BE(Math.floor(argument / 2 ** 32), at)
    for (let shift = Math.min(32, 8 << size) - 8; shift >= 0; shift -= 8)
      chunk[at++] = argument >>> shift
    this.#at = at
  }

  float(value: number): void {
    const chunk = this.#reserve(HEAD_BYTES)
    chunk[this.#at++] = FLOAT_64
    this.#at = chunk.writeDoubleBE(value, this.#at)
  }

  bytes(value: Uint8Array): void {
    this.head(MAJOR.bytes, value.length)
    this.#reserve(value.length).set(value, this.#at)
    this.#at += value.length
  }

  text(value: string, bytes: number): void {
    this.head(MAJOR.text, bytes)
    const chunk = this.#reserve(bytes)
    this.#at += chunk.write(value, this.#at)
  }

  #reserve(bytes: number): Buffer {
    if (this.#at + bytes > this.#chunk.length) {
      this.#full.push(this.#chunk.subarray(0, this.#at))
      this.#fullBytes += this.#at
      this.#chunk = Buffer.allocUnsafe(Math.max(bytes, Math.min(CHUNK_BYTES, 3 * this.#fullBytes)))
      this.#at = 0
    }
    return this.#chunk
  }
}
