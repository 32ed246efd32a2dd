/**
 * Checksummed JSON files. Validation alone cannot detect a bit flip, because a corrupted ID may
 * still be well-formed.
 */
import { crc32 } from 'node:zlib'
import { decodeText } from '../../base/text/text-file.ts'

/** Serializes `value` as JSON, and adds a checksum of the listed fields. */
export function encodeSealed<Value>(value: Value, sealed: readonly (keyof Value)[]): string {
  return `${JSON.stringify({ ...value, checksum: computeChecksum(value, sealed) }, null, 2)}\n`
}

/**
 * Returns null if the file is corrupted. Accepts files from older releases, which have no checksum.
 */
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
