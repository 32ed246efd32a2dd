import { checkBytes } from '@coracle/raft-core/checks'

const REVERSED_POLYNOMIAL = 0x82_f6_3b_78
/** For shorter inputs, creating a `DataView` costs more than it saves. */
const MIN_BYTES_BY_WORDS = 256

/**
 * Computes CRC-32C (Castagnoli), as used by etcd's HashKV, with the slicing-by-8 algorithm. Pass a
 * previous checksum as `continued` to hash incrementally: `crc32c(b, crc32c(a))` is the checksum of
 * `a` followed by `b`.
 */
export function crc32c(bytes: Uint8Array, continued: number = 0): number {
  checkBytes('bytes', bytes)
  let crc = ~continued
  let at = 0
  if (bytes.length >= MIN_BYTES_BY_WORDS) {
    at = bytes.length - (bytes.length % 16)
    crc = updateByWords(crc, new DataView(bytes.buffer, bytes.byteOffset, at))
  }
  for (const end = bytes.length - 7; at < end; at += 8) {
    crc ^= byteAt(bytes, at) | (byteAt(bytes, at + 1) << 8)
    crc ^= (byteAt(bytes, at + 2) << 16) | (byteAt(bytes, at + 3) << 24)
    crc =
      entry(7, crc & 0xff) ^
      entry(6, (crc >>> 8) & 0xff) ^
      entry(5, (crc >>> 16) & 0xff) ^
      entry(4, crc >>> 24) ^
      entry(3, byteAt(bytes, at + 4)) ^
      entry(2, byteAt(bytes, at + 5)) ^
      entry(1, byteAt(bytes, at + 6)) ^
      entry(0, byteAt(bytes, at + 7))
  }
  for (; at < bytes.length; at++) crc = entry(0, (crc ^ byteAt(bytes, at)) & 0xff) ^ (crc >>> 8)
  return ~crc >>> 0
}

/** Slicing-by-16. The length must be a multiple of 16. */
function updateByWords(start: number, words: DataView): number {
  let crc = start
  for (let at = 0, end = words.byteLength; at < end; at += 16)
    crc =
      foldWord(12, crc ^ words.getInt32(at, true)) ^
      foldWord(8, words.getInt32(at + 4, true)) ^
      foldWord(4, words.getInt32(at + 8, true)) ^
      foldWord(0, words.getInt32(at + 12, true))
  return crc
}

function foldWord(table: number, word: number): number {
  return (
    entry(table + 3, word & 0xff) ^
    entry(table + 2, (word >>> 8) & 0xff) ^
    entry(table + 1, (word >>> 16) & 0xff) ^
    entry(table, word >>> 24)
  )
}

/** Combines the checksums of two buffers into the checksum of their concatenation. */
export function combineCrc32c(first: number, second: number, secondBytes: number): number {
  // Multiply the first checksum by x^8 for each byte in the second buffer. Polynomials are
  // bit-reversed, so the highest bit represents x^0.
  let shifted = first
  let power = 1 << 23
  for (let left = secondBytes; left > 0; left = Math.floor(left / 2)) {
    if (left % 2 === 1) shifted = multiply(shifted, power)
    power = multiply(power, power)
  }
  return (shifted ^ second) >>> 0
}

/** Multiplies two polynomials modulo the CRC polynomial. */
function multiply(a: number, b: number): number {
  let product = 0
  for (let bits = a | 0, term = b; bits !== 0; bits <<= 1) {
    if (bits < 0) product ^= term
    term = term & 1 ? (term >>> 1) ^ REVERSED_POLYNOMIAL : term >>> 1
  }
  return product
}

/** `TABLES[256 * n + byte]` is the checksum of `byte` followed by `n` zero bytes. */
const TABLES: Int32Array = makeTables()

function makeTables(): Int32Array {
  const tables = new Int32Array(16 * 256)
  for (let byte = 0; byte < 256; byte++) {
    let crc = byte
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ REVERSED_POLYNOMIAL : crc >>> 1
    tables[byte] = crc
  }
  for (let at = 256; at < tables.length; at++) {
    const shorter = tables[at - 256] as number
    tables[at] = (tables[shorter & 0xff] as number) ^ (shorter >>> 8)
  }
  return tables
}

function entry(table: number, byte: number): number {
  return TABLES[table * 256 + byte] as number
}

function byteAt(bytes: Uint8Array, at: number): number {
  return bytes[at] as number
}
