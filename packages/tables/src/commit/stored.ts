/** A key-value pair in a snapshot. */
import { isUtf8 } from 'node:buffer'
import type { Pair } from '@coracle/etcd-client'
import { toKeyText, toText } from '../format/bytes.ts'

export interface Stored {
  readonly key: string
  /**
   * The key's value, or undefined if the key does not exist. For a missing key, the revisions and
   * `version` are 0.
   */
  readonly value: string | undefined
  readonly createRevision: number
  readonly modRevision: number
  /** Number of writes since the key was created. */
  readonly version: number
  readonly hasLease: boolean
  /** The raw key, set only if it is not valid UTF-8. `key` is then for display only. */
  readonly keyBytes?: Uint8Array
}

export function toMissing(key: string): Stored {
  return { key, value: undefined, createRevision: 0, modRevision: 0, version: 0, hasLease: false }
}

/** Converts the result of a single-key read to a {@link Stored} pair. */
export function toStored(key: string, pair: Pair | undefined): Stored {
  if (pair === undefined) return toMissing(key)
  const { createRevision, modRevision, version } = pair
  const value = toText(pair.value)
  return { key, value, createRevision, modRevision, version, hasLease: pair.lease !== 0n }
}

/** Converts a key-value pair from a range read. The key may be invalid UTF-8. */
export function toFound(pair: Pair): Stored {
  if (isUtf8(pair.key)) return toStored(toKeyText(pair.key), pair)
  return { ...toStored(toText(pair.key), pair), keyBytes: pair.key }
}
