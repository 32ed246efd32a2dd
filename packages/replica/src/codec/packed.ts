import { decode } from './decode.ts'
import { encode, type EncodeOptions } from './encode.ts'
import { HEAD_BYTES } from './writer.ts'

/**
 * An immutable copy of a value. Primitives other than bigints are stored as is, and all other
 * values are CBOR-encoded.
 */
export type Packed = undefined | null | boolean | number | string | Uint8Array

/** Makes an immutable copy of a value. Throws a TypeError if the value cannot be encoded. */
export function pack(value: unknown, root: string, options?: EncodeOptions): Packed {
  if (value === undefined || value === null) return value
  if (typeof value === 'number' || typeof value === 'boolean') return value
  // If the string might exceed `maxBytes`, encode it to check the exact size.
  if (typeof value === 'string') {
    if (bytesAtMost(value) > (options?.maxBytes ?? Infinity)) encode(value, root, options)
    return value
  }
  // Copy the bytes, because retaining a small Buffer would keep Node's entire Buffer pool slab in
  // memory.
  return new Uint8Array(encode(value, root, options))
}

/** Returns a fresh copy of the value. */
export function unpack(packed: Packed): unknown {
  return packed instanceof Uint8Array ? decode(packed) : packed
}

export function copy<Value>(value: Value, root: string): Value {
  return unpack(pack(value, root)) as Value
}

/** Returns the approximate encoded size. */
export function bytesOf(packed: Packed): number {
  if (typeof packed === 'string') return HEAD_BYTES + Buffer.byteLength(packed)
  return HEAD_BYTES + (packed instanceof Uint8Array ? packed.length : 0)
}

export function isSame(a: Packed, b: Packed): boolean {
  return a instanceof Uint8Array && b instanceof Uint8Array
    ? a === b || Buffer.compare(a, b) === 0
    : Object.is(a, b)
}

function bytesAtMost(text: string): number {
  return HEAD_BYTES + 3 * text.length
}
