import { decode } from './decode.ts'
import { encode } from './encode.ts'

/** A value as of one moment: a primitive as it is, anything else encoded. */
export type Packed = undefined | null | boolean | number | string | Uint8Array

/** The most bytes that CBOR needs for a number, or for the tag and length of anything else. */
const HEADER_BYTES = 9

/** Throws a TypeError as `encode` does. */
export function pack(value: unknown, root: string): Packed {
  if (value === undefined || value === null) return value
  if (typeof value === 'number' || typeof value === 'string' || typeof value === 'boolean')
    return value
  // A plain copy: a small Buffer would keep its whole pool alive.
  return new Uint8Array(encode(value, root))
}

/** A new copy at every call. */
export function unpack(packed: Packed): unknown {
  return packed instanceof Uint8Array ? decode(packed) : packed
}

export function copy<Value>(value: Value, root: string): Value {
  return unpack(pack(value, root)) as Value
}

/** About the encoded size. */
export function bytesOf(packed: Packed): number {
  if (typeof packed === 'string') return HEADER_BYTES + Buffer.byteLength(packed)
  return HEADER_BYTES + (packed instanceof Uint8Array ? packed.length : 0)
}

export function isSame(a: Packed, b: Packed): boolean {
  return a instanceof Uint8Array && b instanceof Uint8Array
    ? Buffer.compare(a, b) === 0
    : Object.is(a, b)
}
