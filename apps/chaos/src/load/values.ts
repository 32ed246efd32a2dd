/** Values that check themselves: any reader can tell whether one is whole and belongs to its key. */
import { randomFillSync } from 'node:crypto'
import { crc32 } from 'node:zlib'

const CHECKSUM_BYTES = 4

/** Random bytes after as much of their checksum as there is room for. */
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
