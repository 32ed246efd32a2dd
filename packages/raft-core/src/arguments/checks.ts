/**
 * Runtime argument validation for entry points that may be called from plain JavaScript. Each check
 * throws a TypeError with the argument name and the expected and actual types.
 *
 * @packageDocumentation
 */
import { isBytes, typeOf } from './type-of.ts'

export { checkOptionNames, type NameHints } from '../option-names.ts'
export type { WarningCode } from '../warnings/warning-codes.ts'
export { type Warn, warnUnknownOptions } from '../warnings/warnings.ts'

/**
 * Creates a TypeError for an argument of the wrong type, such as `id must be a string, not number`.
 */
export function wrongType(name: string, expected: string, value: unknown): TypeError {
  return new TypeError(`${name} must be ${expected}, not ${typeOf(value)}`)
}

/**
 * Throws unless `value` is an object. Arrays and promises are rejected; a promise usually indicates
 * a missing `await`.
 */
export function checkObject(name: string, value: unknown): void {
  if (typeof value !== 'object' || value === null || Array.isArray(value) || 'then' in value)
    throw wrongType(name, 'an object', value)
}

export function checkArray(name: string, value: unknown): void {
  if (!Array.isArray(value)) throw wrongType(name, 'an array', value)
}

export function checkString(name: string, value: unknown): void {
  if (typeof value !== 'string') throw wrongType(name, 'a string', value)
}

export function checkFunction(name: string, value: unknown): void {
  if (typeof value !== 'function') throw wrongType(name, 'a function', value)
}

/**
 * Checks that each option has the type listed in `types`. Options that are undefined or null are
 * skipped.
 */
export function checkOptional<Options extends object>(
  options: Options,
  types: { readonly [name in keyof Options]?: 'boolean' | 'function' | 'number' | 'string' },
): void {
  for (const name in types) {
    const value = options[name] ?? null
    if (value !== null && typeof value !== types[name])
      throw wrongType(name, `a ${types[name]}`, value)
  }
}

/** Options in which a property is either omitted or has a value. */
type Defined<Options> = { [Name in keyof Options]: Exclude<Options[Name], undefined> }

/**
 * Copies the options that are not undefined. Use it wherever a caller's options are spread over
 * defaults, because an undefined value would overwrite the default.
 */
export function omitUndefined<Options extends object>(options: Options): Defined<Options> {
  const given = Object.entries(options).filter(([, value]) => value !== undefined)
  return Object.fromEntries(given) as Defined<Options>
}

/** Checks that an object implements the given methods. */
export function checkMethods<Part>(
  name: string,
  part: Part,
  methods: readonly (keyof Part & string)[],
): void {
  checkObject(name, part)
  for (const method of methods) checkFunction(`${name}.${method}`, part[method])
}

/** Checks that `value` is a safe integer >= `least`. Throws a RangeError for any other number. */
export function checkInteger(name: string, value: unknown, least: number = 0): void {
  if (typeof value !== 'number') throw wrongType(name, 'a number', value)
  if (!Number.isSafeInteger(value) || value < least)
    throw new RangeError(`${name} must be a whole number of at least ${least}, not ${value}`)
}

/**
 * Throws unless `value` is a Uint8Array or a Buffer. A Uint8Array from another realm, such as a
 * Jest sandbox, is also accepted.
 */
export function checkBytes(name: string, value: unknown): void {
  if (!isBytes(value)) throw wrongType(name, 'a Uint8Array', value)
}

/** Validates an optional AbortSignal. */
export function checkSignal(name: string, signal: unknown): void {
  if (signal !== undefined && signal !== null && !('addEventListener' in Object(signal)))
    throw wrongType(name, 'an AbortSignal', signal)
}
