/**
 * LevelDB's log format, used for its write-ahead log and manifests. A write is stored as one FULL
 * fragment, or as FIRST, MIDDLE and LAST fragments if it spans blocks. Each fragment starts with a
 * checksum, length and type.
 */
const BLOCK_BYTES = 32_768
const HEADER_BYTES = 7
const FULL = 1
const FIRST = 2
const LAST = 4

/** If a header does not fit, the rest of the block is padding. */
function fitsHeader(at: number): boolean {
  return BLOCK_BYTES - (at % BLOCK_BYTES) >= HEADER_BYTES
}

export function startsWrite(bytes: Uint8Array, at: number): boolean {
  const type = bytes[at + 6]
  return fitsHeader(at) && (type === FULL || type === FIRST)
}

/** Returns the end offset of the fragment or padding at `at`, or null if it is invalid. */
export function fragmentEnd(bytes: Uint8Array, at: number): number | null {
  const blockEnd = Math.min(bytes.byteLength, at - (at % BLOCK_BYTES) + BLOCK_BYTES)
  if (!fitsHeader(at)) return blockEnd
  if (at + HEADER_BYTES > blockEnd) return null
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  const length = view.getUint16(at + 4, true)
  const type = view.getUint8(at + 6)
  const end = at + HEADER_BYTES + length
  if (type < FULL || type > LAST || end > blockEnd) return null
  return view.getUint32(at, true) === maskedCrc(bytes.subarray(at + 6, end)) ? end : null
}

/** Yields each reassembled write, stopping at the first invalid fragment. */
export function* writesIn(bytes: Uint8Array): Generator<Uint8Array> {
  let fragments: Uint8Array[] = []
  for (let at = 0; at < bytes.byteLength;) {
    const end = fragmentEnd(bytes, at)
    if (end === null) return
    if (startsWrite(bytes, at)) fragments = []
    if (fitsHeader(at)) fragments.push(bytes.subarray(at + HEADER_BYTES, end))
    const type = bytes[at + 6]
    if (fitsHeader(at) && (type === FULL || type === LAST)) yield Buffer.concat(fragments)
    at = end
  }
}

/** A write starts with the sequence number of its first change, and the number of changes. */
export function lastSequenceOf(write: Uint8Array): number {
  const view = new DataView(write.buffer, write.byteOffset, write.byteLength)
  return Number(view.getBigUint64(0, true)) + view.getUint32(8, true) - 1
}

/** Yields the changes of a write in the write-ahead log. A deletion has no value. */
export function* changesIn(
  write: Uint8Array,
): Generator<{ readonly key: Uint8Array; readonly value: Uint8Array | undefined }> {
  const fields = new FieldReader(write.subarray(12))
  while (fields.hasMore) {
    const isPut = fields.number() === 1
    yield { key: fields.bytes(), value: isPut ? fields.bytes() : undefined }
  }
}

/** Reads varints and length-prefixed strings. */
export class FieldReader {
  readonly #record: Uint8Array
  #at = 0

  constructor(record: Uint8Array) {
    this.#record = record
  }

  get hasMore(): boolean {
    return this.#at < this.#record.byteLength
  }

  number(): number {
    let value = 0
    for (let unit = 1; this.hasMore; unit *= 128) {
      const byte = this.#record[this.#at++] ?? 0
      value += (byte & 127) * unit
      if (byte < 128) break
    }
    return value
  }

  bytes(): Uint8Array {
    const length = this.number()
    return this.#record.subarray(this.#at, (this.#at += length))
  }
}

/** Computes LevelDB's masked CRC-32C. Masking protects data that itself contains CRCs. */
function maskedCrc(bytes: Uint8Array): number {
  let crc = ~0
  // An iterator is several times slower, and every start checks the entire write-ahead log.
  for (let at = 0; at < bytes.length; at++)
    crc = (CASTAGNOLI[(crc ^ (bytes[at] as number)) & 0xff] as number) ^ (crc >>> 8)
  crc = ~crc
  return (((crc >>> 15) | (crc << 17)) + 0xa2_82_ea_d8) >>> 0
}

const CASTAGNOLI: Int32Array = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte
  for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ 0x82_f6_3b_78 : crc >>> 1
  return crc
})
