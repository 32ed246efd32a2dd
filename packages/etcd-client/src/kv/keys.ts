/** Keys and ranges of keys, as users write them and as etcd does. */
import { types } from 'node:util'
import { checkNames, wrongType } from '../arguments.ts'
import { endOfPrefix, ZERO } from '../key-order.ts'
import { printableBytes } from '../printable.ts'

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

export interface Interval {
  readonly key: Uint8Array
  readonly range_end: Uint8Array
}

const NONE = new Uint8Array()

/** Not by `instanceof`: under Jest, a Buffer belongs to another realm. */
export function isBytes(value: unknown): value is Bytes {
  return typeof value === 'string' || types.isUint8Array(value)
}

export function bytesOf(name: string, value: unknown): Uint8Array {
  if (!isBytes(value)) throw wrongType(name, 'a string or a Uint8Array', value)
  return typeof value === 'string' ? Buffer.from(value) : value
}

/** The keys as the fields of a raw request. They share no bytes with the argument. */
export function intervalOf(keys: Keys): Interval {
  if (isBytes(keys)) return { key: Buffer.from(keys), range_end: NONE }
  if (typeof keys !== 'object' || keys === null || !('prefix' in keys || 'from' in keys))
    throw wrongType('keys', 'a string, a Uint8Array, { prefix } or { from, to }', keys)
  if ('prefix' in keys) {
    // Ignoring a bound would select, and delete, more than was meant.
    const { from, to } = keys as { readonly from?: unknown; readonly to?: unknown }
    if (from !== undefined || to !== undefined) throw new TypeError('prefix excludes from and to')
    const prefix = bytesOf('prefix', keys.prefix)
    return { key: firstKey(prefix), range_end: endOfPrefix(prefix) }
  }
  // With a misspelt `to`, a deletion would have no end.
  if (keys.to === undefined) checkNames('keys', keys, ['from', 'to'])
  const range_end = keys.to === undefined ? ZERO : Buffer.from(bytesOf('to', keys.to))
  return { key: firstKey(bytesOf('from', keys.from)), range_end }
}

/** The inverse of {@link intervalOf}. */
export function keysOf({ key, range_end: end }: Interval): Keys {
  const from = printableBytes(key)
  if (end.length === 0) return from
  if (Buffer.compare(end, endOfPrefix(key)) === 0) return { prefix: from }
  return Buffer.compare(end, ZERO) === 0 ? { from } : { from, to: printableBytes(end) }
}

function firstKey(from: Uint8Array): Uint8Array {
  return from.length === 0 ? ZERO : Buffer.from(from)
}
