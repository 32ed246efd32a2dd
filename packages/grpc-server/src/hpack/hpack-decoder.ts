/**
 * HPACK decoder (RFC 7541). Limits the dynamic table and header list sizes to guard against HPACK
 * bombs (small blocks that expand into huge header lists).
 */
import { ErrorCode, Http2Error } from '../http2/frames.ts'
import { decodeHuffman } from './huffman.ts'
import { STATIC_TABLE } from './static-table.ts'

/** The default SETTINGS_HEADER_TABLE_SIZE, which this server never raises. */
export const TABLE_BYTES = 4_096
/** Overhead of a table entry (section 4.1), and of a field in a header list (RFC 9113, 6.5.2). */
const ENTRY_BYTES = 32
const STATIC_ENTRIES = STATIC_TABLE.length / 2

export interface HeaderBlock {
  /** Alternating names and values, decoded as latin1. */
  readonly fields: readonly string[]
  /** True if the header list exceeded the size limit and `fields` was truncated. */
  readonly isTooLarge: boolean
}

export class HpackDecoder {
  readonly #maxListBytes: number
  /** Incremented whenever the dynamic table changes. Used to invalidate cached header blocks. */
  generation = 0
  /** The dynamic table as alternating names and values, oldest first. */
  #entries: string[] = []
  /** Number of evicted strings at the front of `#entries`. They are removed in batches. */
  #evicted = 0
  #tableBytes = 0
  #maxTableBytes = TABLE_BYTES
  #bytes: Uint8Array = new Uint8Array(0)
  #at = 0
  #end = 0

  /**
   * Header lists are truncated at `maxListBytes`; the remaining fields still update the dynamic
   * table.
   */
  constructor(maxListBytes: number) {
    this.#maxListBytes = maxListBytes
  }

  /** Decodes the block in [start, end). After a COMPRESSION_ERROR the decoder is unusable. */
  decode(bytes: Uint8Array, start: number, end: number): HeaderBlock {
    this.#bytes = bytes
    this.#at = start
    this.#end = end
    const fields: string[] = []
    let listBytes = 0
    let hasField = false
    while (this.#at < this.#end) {
      const first = bytes[this.#at] as number
      if (first >= 0x20 && first < 0x40) {
        this.#resize(this.#integer(0x1f), hasField)
        continue
      }
      hasField = true
      // An indexed field (section 6.1), or a literal one, which may be added to the table (6.2).
      const isIndexed = first >= 0x80
      const isAdded = !isIndexed && first >= 0x40
      const index = this.#integer(isIndexed ? 0x7f : isAdded ? 0x3f : 0x0f)
      const name = isIndexed || index > 0 ? this.#lookup(index, 0) : this.#string()
      const value = isIndexed ? this.#lookup(index, 1) : this.#string()
      if (isAdded) this.#insert(name, value)
      listBytes += name.length + value.length + ENTRY_BYTES
      if (listBytes <= this.#maxListBytes) fields.push(name, value)
    }
    return { fields, isTooLarge: listBytes > this.#maxListBytes }
  }

  /**
   * Looks up an entry's name (`part` 0) or value (`part` 1). Dynamic entries follow the static
   * table, newest first.
   */
  #lookup(index: number, part: 0 | 1): string {
    const at =
      index <= STATIC_ENTRIES
        ? 2 * (index - 1)
        : this.#entries.length - 2 * (index - STATIC_ENTRIES)
    const text = (index <= STATIC_ENTRIES ? STATIC_TABLE : this.#entries)[at + part]
    if (text === undefined || (index > STATIC_ENTRIES && at < this.#evicted))
      throw compressionError(`no table entry with index ${index}`)
    return text
  }

  #insert(name: string, value: string): void {
    this.generation += 1
    this.#tableBytes += name.length + value.length + ENTRY_BYTES
    this.#entries.push(name, value)
    this.#evict()
  }

  /** A dynamic table size update (section 6.3), which must precede the first field of a block. */
  #resize(bytes: number, hasField: boolean): void {
    if (hasField || bytes > TABLE_BYTES)
      throw compressionError(`invalid dynamic table size update to ${bytes} bytes`)
    this.generation += 1
    this.#maxTableBytes = bytes
    this.#evict()
  }

  /** An entry larger than the table empties it, which is not an error (section 4.4). */
  #evict(): void {
    const entries = this.#entries
    for (; this.#tableBytes > this.#maxTableBytes; this.#evicted += 2) {
      const name = entries[this.#evicted] as string
      const value = entries[this.#evicted + 1] as string
      this.#tableBytes -= name.length + value.length + ENTRY_BYTES
    }
    if (2 * this.#evicted <= entries.length) return
    this.#entries = entries.slice(this.#evicted)
    this.#evicted = 0
  }

  /**
   * Decodes an integer with the prefix `mask` (section 5.1). Valid lengths and indexes fit in 28
   * bits.
   */
  #integer(mask: number): number {
    let value = this.#byte() & mask
    if (value < mask) return value
    for (let shift = 0; shift < 28; shift += 7) {
      const byte = this.#byte()
      value += (byte & 0x7f) << shift
      if (byte < 0x80) return value
    }
    throw compressionError('integer exceeds 28 bits')
  }

  #string(): string {
    const isHuffman = (this.#bytes[this.#at] as number) >= 0x80
    const length = this.#integer(0x7f)
    const start = this.#at
    this.#at += length
    if (this.#at > this.#end) throw compressionError('string exceeds the header block')
    if (isHuffman) return decodeHuffman(this.#bytes, start, this.#at)
    return latin1(this.#bytes, start, this.#at)
  }

  #byte(): number {
    if (this.#at >= this.#end) throw compressionError('truncated header block')
    const byte = this.#bytes[this.#at] as number
    this.#at += 1
    return byte
  }
}

function latin1(bytes: Uint8Array, start: number, end: number): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset + start, end - start).toString('latin1')
}

function compressionError(message: string): Http2Error {
  return new Http2Error(ErrorCode.COMPRESSION_ERROR, message)
}
