/** Also recognizes a Uint8Array from another realm, such as a Jest sandbox. */
export function isBytes(value: unknown): value is Uint8Array {
  return value instanceof Uint8Array || typeOf(value) === 'Uint8Array'
}

/**
 * Returns the name of a value's type, for use in error messages. The value itself is not included,
 * because it may be large or sensitive.
 */
export function typeOf(value: unknown): string {
  if (value === null) return 'null'
  if (typeof value !== 'object') return typeof value
  return Object.prototype.toString.call(value).slice('[object '.length, -1)
}
