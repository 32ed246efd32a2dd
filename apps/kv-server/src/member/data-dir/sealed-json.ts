/** Small JSON files with a checksum: after a flipped bit, an ID is as well-formed as before. */
import { crc32 } from 'node:zlib'
import { decodeText } from '../../base/text/text-file.ts'

/** The checksum covers the fields in `sealed`. */
export function encodeSealed<Value>(value: Value, sealed: readonly (keyof Value)[]): string {
  return `${JSON.stringify({ ...value, checksum: computeChecksum(value, sealed) }, null, 2)}\n`
}

/** Null if the file is corrupted. Files of earlier releases have no checksum. */
export function decodeSealed<Value>(
  bytes: Uint8Array,
  sealed: readonly (keyof Value)[],
): Partial<Value> | null {
  try {
    const { checksum, ...fields } = JSON.parse(decodeText(bytes)) as { checksum?: unknown }
    const isIntact = checksum === undefined || checksum === computeChecksum(fields as Value, sealed)
    return isIntact ? fields : null
  } catch {
    return null
  }
}

function computeChecksum<Value>(value: Value, sealed: readonly (keyof Value)[]): string {
  return crc32(JSON.stringify(sealed.map((field) => value[field]))).toString(16)
}
