import { decode } from './decode.ts'
import { encode, type EncodeOptions } from './encode.ts'
import { HEAD_BYTES } from './writer.ts'

/** A value as of one moment: a primitive as it is, anything else encoded. */
export type Packed = undefined | null | boolean | number | string | Uint8Array

/** Throws a TypeError as `encode` does. */
export function pack(value: unknown, root: string, options?: EncodeOptions): Packed {
  if (value === undefined || value === null) return value
  if (typeof value === 'number' || typeof value === 'boolean') return value
  // One that may exceed the limit is measured by the encoder.
  if (typeof value === 'string') {
    if (bytesAtMost(value) > (options?.maxBytes ?? Infinity)) encode(value, root, options)
    return value
  }
  // A plain copy: a small Buffer would keep its whole pool alive.
  return new Uint8Array(encode(value, root, options))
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
