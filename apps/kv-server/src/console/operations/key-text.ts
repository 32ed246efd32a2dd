/** The lossless text encoding that the UI uses for binary keys. */
import type { Key } from '@coracle/console/api'

export { formatKey } from '@coracle/etcd-protocol/internal'

const SLASH = 0x2f

/**
 * Decodes a key from its escaped text form. A backslash that does not start an escape sequence is
 * kept.
 */
export function parseKey(text: Key): Buffer {
  const parts = text.split(/\\(\\|x[\da-fA-F]{2})/)
  return Buffer.concat(
    parts.map((part, at) =>
      at % 2 === 1 && part !== '\\' ? Buffer.from(part.slice(1), 'hex') : Buffer.from(part),
    ),
  )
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
