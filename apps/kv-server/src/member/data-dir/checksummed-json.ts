/**
 * Checksummed JSON files. Validation alone cannot detect a bit flip, because a corrupted ID may
 * still be well-formed.
 */
import { crc32 } from 'node:zlib'
import { newerFormatError } from '@coracle/raft-core/internal'
import { decodeText } from '../../base/text/text-file.ts'

/** Serializes `value` as JSON, and adds a checksum of the listed fields. */
export function encodeChecksummed<Value>(value: Value, covered: readonly (keyof Value)[]): string {
  return `${JSON.stringify({ ...value, checksum: computeChecksum(value, covered) }, null, 2)}\n`
}

/**
 * Parses a JSON file and verifies its checksum. Returns null if the file is corrupted. Files from
 * older releases have no checksum and are accepted.
 */
export function decodeChecksummed<Value>(
  bytes: Uint8Array,
  covered: readonly (keyof Value)[],
): Partial<Value> | null {
  try {
    const { checksum, ...fields } = JSON.parse(decodeText(bytes)) as { checksum?: unknown }
    const isIntact =
      checksum === undefined || checksum === computeChecksum(fields as Value, covered)
    return isIntact ? fields : null
  } catch {
    return null
  }
}

/**
 * Throws `NEWER_FORMAT` if a later release wrote this file in the directory `location`. The checksum
 * is ignored, because a newer format may cover other fields.
 */
export function throwIfNewerFormat(bytes: Uint8Array, location: string): void {
  const found = Number(/"format": *(\d+)/.exec(Buffer.from(bytes).toString())?.[1])
  if (found > 1) throw newerFormatError(location, { found, supported: 1 })
}

function computeChecksum<Value>(value: Value, covered: readonly (keyof Value)[]): string {
  return crc32(JSON.stringify(covered.map((field) => value[field]))).toString(16)
}
