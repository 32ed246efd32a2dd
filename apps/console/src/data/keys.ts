/**
 * Compares keys by their bytes. One key has many spellings: a user may type a backslash or an
 * invisible character that the server escapes.
 */
import type { Key } from '../api.ts'

export function hasPrefix(key: Key, prefix: Key): boolean {
  return toBytes(key).startsWith(toBytes(prefix))
}

export function isSameKey(key: Key, other: Key | undefined): boolean {
  return other !== undefined && toBytes(key) === toBytes(other)
}

/** Returns the part of a key that follows the last slash of its prefix. */
export function relativeName(key: Key, prefix: Key): string {
  const depth = toBytes(prefix).split('/').length - 1
  return key.split('/').slice(depth).join('/')
}

/** Returns one character per byte. A backslash that does not start an escape sequence is kept. */
function toBytes(key: Key): string {
  return Array.from(new TextEncoder().encode(key), (byte) => String.fromCharCode(byte))
    .join('')
    .replaceAll(/\\(?:\\|x([\da-fA-F]{2}))/g, (_, hex: string | undefined) =>
      hex === undefined ? '\\' : String.fromCharCode(parseInt(hex, 16)),
    )
}
