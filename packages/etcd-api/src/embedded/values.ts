/** Values of the in-process client, as JavaScript types. */
import { fromBigInt, type Init, type Int64, toBigInt, toSafeInteger } from '@coracle/etcd-protocol'
import type * as wire from '@coracle/etcd-protocol/wire'

/** Strings are encoded as UTF-8. */
export type Bytes = string | Uint8Array

/**
 * A single key, all keys with a prefix, or a range from `from` (inclusive) to `to` (exclusive;
 * default: no end).
 */
export type Keys =
  | Bytes
  | { readonly prefix: Bytes }
  | { readonly from: Bytes; readonly to?: Bytes }

export interface Pair {
  readonly key: Uint8Array
  readonly value: Uint8Array
  /** The key as text, if it is UTF-8. */
  readonly keyText: string
  /** The value as text, if it is UTF-8. */
  readonly text: string
  readonly createRevision: number
  readonly modRevision: number
  readonly version: number
  /** 0n for none. */
  readonly lease: bigint
}

const encoder = new TextEncoder()
const decoder = new TextDecoder()
const ZERO = Uint8Array.of(0)

export function bytesOf(value: Bytes): Uint8Array {
  return typeof value === 'string' ? encoder.encode(value) : value
}

export interface Interval {
  readonly key: Uint8Array
  readonly range_end: Uint8Array
}

export function intervalOf(keys: Keys): Interval {
  if (typeof keys === 'string' || keys instanceof Uint8Array)
    return { key: bytesOf(keys), range_end: new Uint8Array() }
  if ('prefix' in keys) return prefixInterval(bytesOf(keys.prefix))
  const key = bytesOf(keys.from)
  const end = keys.to === undefined ? ZERO : bytesOf(keys.to)
  return { key: key.length === 0 ? ZERO : key, range_end: end }
}

/** The range ends before the first key after the prefix; without such a key it has no end. */
function prefixInterval(prefix: Uint8Array): Interval {
  for (let last = prefix.length - 1; last >= 0; last--) {
    const byte = prefix[last] ?? 0
    if (byte === 0xff) continue
    const range_end = prefix.slice(0, last + 1)
    range_end[last] = byte + 1
    return { key: prefix, range_end }
  }
  return { key: prefix.length === 0 ? ZERO : prefix, range_end: ZERO }
}

export function pairOf(kv: Init<wire.KeyValue>): Pair {
  const key = presentBytes(kv.key)
  const value = presentBytes(kv.value)
  return {
    key,
    value,
    get keyText() {
      return decoder.decode(key)
    },
    get text() {
      return decoder.decode(value)
    },
    createRevision: toSafeInteger(kv.create_revision),
    modRevision: toSafeInteger(kv.mod_revision),
    version: toSafeInteger(kv.version),
    lease: toBigInt(kv.lease),
  }
}

/** The codec returns an empty list for absent bytes. */
function presentBytes(bytes: Uint8Array | undefined): Uint8Array {
  return bytes === undefined || bytes.length === 0 ? new Uint8Array() : bytes
}

export function revisionOf(header: Init<wire.ResponseHeader> | null | undefined): number {
  return toSafeInteger(header?.revision)
}

export function int64(value: number | bigint | undefined): Int64 {
  return typeof value === 'bigint' ? fromBigInt(value) : (value ?? 0)
}
