import type { BytePool } from '../bytes/byte-pool.ts'
import type { KeyInterval } from './key-interval.ts'

/**
 * Internally, keys are latin1 strings (one character per byte). This preserves bytewise order and
 * lets V8 compare and hash them natively. Comparing 65-byte keys with a 52-byte common prefix takes
 * 23 ns as strings and 172 ns as byte arrays.
 */
export type Key = string

/** An interval [from, to) of keys; `to` is null if it is unbounded. */
export interface Bounds {
  readonly from: Key
  readonly to: Key | null
  /** True if the interval contains only the key `from`. */
  readonly single: boolean
}

/** Long keys are converted in chunks to stay within the function argument limit. */
const CHUNK_BYTES = 4096

export function toKey(bytes: Uint8Array): Key {
  if (bytes.length <= CHUNK_BYTES) return Reflect.apply(String.fromCharCode, null, bytes) as string
  let key = ''
  for (let at = 0; at < bytes.length; at += CHUNK_BYTES)
    key += toKey(bytes.subarray(at, at + CHUNK_BYTES))
  return key
}

export function toBounds(interval: KeyInterval): Bounds {
  const { key, rangeEnd } = interval
  const from = toKey(key)
  if (rangeEnd.length === 0) return { from, to: `${from}\0`, single: true }
  if (rangeEnd.length === 1 && rangeEnd[0] === 0) return { from, to: null, single: false }
  return { from, to: toKey(rangeEnd), single: false }
}

/** Converts a key to bytes, allocated from a pool. */
export function toBytes(key: Key, pool: BytePool): Uint8Array {
  const bytes = pool.take(key.length)
  for (let at = 0; at < key.length; at++) bytes[at] = key.charCodeAt(at)
  return bytes
}
