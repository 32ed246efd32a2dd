/**
 * Checksummed values, which let readers detect corruption or a value stored under the wrong key.
 */
import { randomFillSync } from 'node:crypto'
import { crc32 } from 'node:zlib'

const CHECKSUM_BYTES = 4

/** Returns random bytes prefixed with a checksum, which is truncated for very short values. */
export function valueFor(key: string, length: number): Uint8Array {
  const value = randomFillSync(new Uint8Array(length))
  value.set(checksumOf(key, value))
  return value
}

export function isIntact(key: string, value: Uint8Array): boolean {
  return checksumOf(key, value).every((byte, at) => value[at] === byte)
}

function checksumOf(key: string, value: Uint8Array): Uint8Array {
  const content = value.length > CHECKSUM_BYTES ? crc32(value.subarray(CHECKSUM_BYTES)) : 0
  const checksum = Uint32Array.of(crc32(`${key} ${value.length}`, content))
  return new Uint8Array(checksum.buffer).subarray(0, value.length)
}
