/**
 * Validators for JSON received from peers. They copy only the declared fields. This limits the
 * depth and size of the result, and drops fields added by newer releases.
 */

/**
 * Returns the validated value, or throws a TypeError. The error message names the field but does
 * not include its value.
 */
export type Shape<Value> = (value: unknown, path: string) => Value

/** Maximum length of IDs, names and addresses. Transports encode the length in one byte. */
const MAX_NAME_BYTES = 255

/**
 * Strings with lone surrogates are rejected. UTF-8 cannot encode them, so two different IDs could
 * become identical when written to the log.
 */
const LONE_SURROGATE = /\p{Surrogate}/u

export const text: Shape<string> = satisfying(
  `a string of at most ${MAX_NAME_BYTES} bytes`,
  (value) =>
    typeof value === 'string' &&
    Buffer.byteLength(value) <= MAX_NAME_BYTES &&
    !LONE_SURROGATE.test(value),
)

export const name: Shape<string> = (value, path) => {
  if (value === '') throw new TypeError(`${path} must not be empty`)
  return text(value, path)
}

export const count: Shape<number> = satisfying(
  'a whole number',
  (value) => Number.isSafeInteger(value) && (value as number) >= 0,
)

export const flag: Shape<boolean> = satisfying('a boolean', (value) => typeof value === 'boolean')

export function oneOf<const Value>(...values: readonly Value[]): Shape<Value> {
  return satisfying(values.join(' or '), (value) => values.includes(value as Value))
}

export function optional<Value>(shape: Shape<Value>): Shape<Value | undefined> {
  return (value, path) => (value === undefined ? undefined : shape(value, path))
}

export function list<Value>(element: Shape<Value>, maxLength: number): Shape<readonly Value[]> {
  return (value, path) => {
    if (!Array.isArray(value) || value.length > maxLength)
      throw new TypeError(`${path} must be a list of at most ${maxLength}`)
    return value.map((each) => element(each, `an element of ${path}`))
  }
}

export function record<Value>(fields: {
  readonly [field in keyof Value]-?: Shape<Value[field]>
}): Shape<Value> {
  const shapes = Object.entries<Shape<unknown>>(fields)
  return (value, path) => {
    if (typeof value !== 'object' || value === null)
      throw new TypeError(`${path} must be an object`)
    const copy: Record<string, unknown> = {}
    for (const [field, shape] of shapes)
      copy[field] = shape(Reflect.get(value, field), `${path}.${field}`)
    return copy as Value
  }
}

function satisfying<Value>(expected: string, isValid: (value: unknown) => boolean): Shape<Value> {
  return (value, path) => {
    if (!isValid(value)) throw new TypeError(`${path} must be ${expected}`)
    return value as Value
  }
}
