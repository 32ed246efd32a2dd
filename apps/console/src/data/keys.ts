/**
 * Compares keys by their bytes. One key has many spellings: a user may type a backslash or an
 * invisible character that the server escapes.
 */
import { unescapeKey } from '@coracle/etcd-protocol/internal'
import type { Key } from '../api.ts'

const SLASH = 0x2f

export function hasPrefix(key: Key, prefix: Key): boolean {
  const bytes = unescapeKey(key)
  return unescapeKey(prefix).every((byte, at) => byte === bytes[at])
}

export function isSameKey(key: Key, other: Key | undefined): boolean {
  return other !== undefined && hasPrefix(key, other) && hasPrefix(other, key)
}

/** Returns the part of a key that follows the last slash of its prefix. */
export function relativeName(key: Key, prefix: Key): string {
  const depth = unescapeKey(prefix).filter((byte) => byte === SLASH).length
  return key.split('/').slice(depth).join('/')
}
