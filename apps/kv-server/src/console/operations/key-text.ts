/** The lossless text encoding that the UI uses for binary keys. */
import type { Key } from '@coracle/console/api'
import { formatKey, unescapeKey } from '@coracle/etcd-protocol/internal'

export { formatKey }

const SLASH = 0x2f

/** Matches an incomplete UTF-8 sequence at the end of a Latin-1 string. */
const PARTIAL_CHARACTER = /(?:[\xc2-\xdf]|[\xe0-\xef][\x80-\xbf]?|[\xf0-\xf4][\x80-\xbf]{0,2})$/

export function parseKey(text: Key): Buffer {
  return Buffer.from(unescapeKey(text))
}

/**
 * Formats bytes that were cut at an arbitrary position. Omits a character that the cut has split,
 * but keeps at least `minBytes`.
 */
export function formatStart(bytes: Uint8Array, minBytes = 0): Key {
  const partial = PARTIAL_CHARACTER.exec(String.fromCharCode(...bytes.subarray(-3)))?.[0] ?? ''
  return formatKey(bytes.subarray(0, Math.max(minBytes, bytes.length - partial.length)))
}

/**
 * Truncates `key` after the first slash that follows `prefix`. For example, prefix `a/` and key
 * `a/b/c` give `a/b/`. Returns the entire key if there is no such slash. A slash at the start of
 * the key is ignored.
 */
export function findChild(
  prefix: Uint8Array,
  key: Uint8Array,
): { readonly name: Uint8Array; readonly isPrefix: boolean } {
  const end = key.indexOf(SLASH, Math.max(prefix.length, 1)) + 1
  return { name: key.subarray(0, end || key.length), isPrefix: end > 0 }
}
