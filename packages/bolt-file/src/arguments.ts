/** Argument validation for plain JavaScript callers. Invalid arguments would corrupt the file. */

export function checkBytes(name: string, value: Uint8Array): void {
  // `instanceof` would reject arrays from another realm.
  if (value?.[Symbol.toStringTag] !== 'Uint8Array')
    throw new TypeError(`${name} must be a Uint8Array`)
}

/** Each function has one option. Throws a TypeError for any other, unless it is undefined. */
export function checkOptions(options: object | undefined, known: string): void {
  for (const [name, value] of Object.entries(options ?? {}))
    if (name !== known && value !== undefined)
      throw new TypeError(`unknown option ${name}: did you mean ${known}?`)
}

export function checkSize(name: string, value: number): void {
  if (typeof value !== 'number')
    throw new TypeError(`${name} must be a number, not ${typeof value}`)
  if (!Number.isSafeInteger(value) || value < 0)
    throw new RangeError(`${name} must be a non-negative integer, not ${value}`)
}
