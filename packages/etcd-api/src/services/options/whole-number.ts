/** Throws a RangeError that names the option. */
export function checkWholeNumber(name: string, value: number, minimum: number): void {
  if (!Number.isSafeInteger(value) || value < minimum)
    throw new RangeError(`${name} must be a whole number of at least ${minimum}, not ${value}`)
}
