/**
 * Adds `toString` and `toJSON` support to byte arrays and ids. Uses non-enumerable properties
 * instead of subclasses, so that results remain deep-equal to plain values.
 */

const TO_STRING: PropertyDescriptor = {
  value(this: Uint8Array, encoding?: BufferEncoding): string {
    return Buffer.from(this.buffer, this.byteOffset, this.length).toString(encoding)
  },
  writable: true,
  configurable: true,
}

const TO_JSON: PropertyDescriptor = {
  value(this: object): unknown {
    if (Array.isArray(this)) return this.map(formatId)
    return Object.fromEntries(Object.entries(this).map(([name, each]) => [name, formatId(each)]))
  },
  writable: true,
  configurable: true,
}

/** Returns a copy with a Buffer-style `toString`. */
export function printableBytes(bytes: ArrayLike<number>): Uint8Array {
  return Object.defineProperty(new Uint8Array(bytes), 'toString', TO_STRING)
}

/** Adds a `toJSON` method in place, which serializes top-level bigints as decimal strings. */
export function withPrintableIds<Result extends object>(result: Result): Result {
  return Object.defineProperty(result, 'toJSON', TO_JSON)
}

function formatId(value: unknown): unknown {
  return typeof value === 'bigint' ? String(value) : value
}
