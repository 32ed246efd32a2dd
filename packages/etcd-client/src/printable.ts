/**
 * Lets `toString` and `JSON.stringify` do what their callers expect of bytes and ids. The methods are
 * hidden properties, not those of a subclass, so that a result still equals a plain value.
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

/** A copy whose `toString` decodes as that of a Buffer does, instead of listing numbers. */
export function printableBytes(bytes: ArrayLike<number>): Uint8Array {
  return Object.defineProperty(new Uint8Array(bytes), 'toString', TO_STRING)
}

/** The same object or array. In JSON, its own bigints are decimal strings, which `BigInt` reads. */
export function withPrintableIds<Result extends object>(result: Result): Result {
  return Object.defineProperty(result, 'toJSON', TO_JSON)
}

function formatId(value: unknown): unknown {
  return typeof value === 'bigint' ? String(value) : value
}
