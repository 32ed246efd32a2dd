/** Throws a RangeError unless the option is an integer of at least `minimum`. */
export function checkWholeNumber(name: string, value: number, minimum: number): void {
  if (!Number.isSafeInteger(value) || value < minimum)
    throw new RangeError(`${name} must be an integer of at least ${minimum}, not ${value}`)
}
