/** Checks for callers in plain JavaScript, whose wrong arguments would make a damaged file. */

export function checkBytes(name: string, value: Uint8Array): void {
  // Not `instanceof`, which refuses the arrays of another realm.
  if (value?.[Symbol.toStringTag] !== 'Uint8Array')
    throw new TypeError(`${name} must be a Uint8Array`)
}

export function checkSize(name: string, value: number): void {
  if (typeof value !== 'number')
    throw new TypeError(`${name} must be a number, not ${typeof value}`)
  if (!Number.isSafeInteger(value) || value < 0)
    throw new RangeError(`${name} must be a whole number from 0, not ${value}`)
}
