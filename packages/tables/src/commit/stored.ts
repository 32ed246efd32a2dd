/** A key as a snapshot has it. */
import { isUtf8 } from 'node:buffer'
import type { Pair } from '@coracle/etcd-client'
import { toKeyText, toText } from '../format/bytes.ts'

export interface Stored {
  readonly key: string
  /** Undefined if the key is missing; its revisions and its `version` are then 0. */
  readonly value: string | undefined
  readonly createRevision: number
  readonly modRevision: number
  /** How often the key was put since it was created. */
  readonly version: number
  readonly hasLease: boolean
  /** Only of a key that is not UTF-8. Its `key` is for messages: the server knows it by these bytes. */
  readonly keyBytes?: Uint8Array
}

export function toMissing(key: string): Stored {
  return { key, value: undefined, createRevision: 0, modRevision: 0, version: 0, hasLease: false }
}

/** The answer to a `get` of the key. */
export function toStored(key: string, pair: Pair | undefined): Stored {
  if (pair === undefined) return toMissing(key)
  const { createRevision, modRevision, version } = pair
  const value = toText(pair.value)
  return { key, value, createRevision, modRevision, version, hasLease: pair.lease !== 0n }
}

/** A pair of a range, whose key may be anything. */
export function toFound(pair: Pair): Stored {
  if (isUtf8(pair.key)) return toStored(toKeyText(pair.key), pair)
  return { ...toStored(toText(pair.key), pair), keyBytes: pair.key }
}
