/**
 * Argument validation. Without it, the codec would silently encode values of the wrong type as
 * zero.
 */
import { fromBigInt, type Int64 } from '@coracle/etcd-protocol'
import { checkOptionNames, checkPropertyNames, type NameHints } from './option-names.ts'

/** The message omits the value, which may be a secret. */
export function wrongType(name: string, expected: string, value: unknown): TypeError {
  const type = Object.prototype.toString.call(value).slice('[object '.length, -1)
  return new TypeError(
    `${name} must be ${expected}, not ${typeof value === 'object' && value !== null ? type : type.toLowerCase()}`,
  )
}

export function checkObject(name: string, value: unknown): asserts value is object {
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    throw wrongType(name, 'an object', value)
}

/**
 * Copies the options that are not undefined. Use it wherever a caller's options are spread over
 * defaults, because an undefined value would overwrite the default.
 */
export function omitUndefined<Options extends object>(options: Options): Options {
  const given = Object.entries(options).filter(([, value]) => value !== undefined)
  return Object.fromEntries(given) as Options
}

type KeysOf<Options> = Options extends unknown ? keyof Options & string : never

/** Fails to compile unless the literal type `Name` includes every option. The error names the missing ones. */
type Complete<Options, Name> = [KeysOf<Options>] extends [string extends Name ? never : Name]
  ? unknown
  : { readonly missing: Exclude<KeysOf<Options>, Name> }

/**
 * Copies all own properties of a caller's options, and also the inherited properties that have one
 * of the given names. A spread would silently drop a getter of a class.
 */
export function copyOptions<Options extends object, const Name extends string>(
  options: Options,
  names: readonly Name[] & Complete<Options, Name>,
): Options {
  const copy = { ...options }
  for (const name of names)
    if (!Object.hasOwn(copy, name) && name in Object(options))
      Reflect.set(copy, name, Reflect.get(options, name))
  return copy
}

/** Throws unless the value is an object with only these properties. */
export function checkNames(name: string, value: unknown, known: readonly string[]): void {
  checkObject(name, value)
  checkPropertyNames(name, value, known)
}

/** Like `checkNames`, but an undefined option counts as omitted. */
export function checkOptions(
  name: string,
  options: unknown,
  known: readonly string[],
  hints?: NameHints,
): void {
  checkObject(name, options)
  checkOptionNames(name, options, known, hints)
}

export function checkType(
  name: string,
  value: unknown,
  type: 'string' | 'number' | 'boolean' | 'function',
): void {
  if (typeof value !== type) throw new TypeError(`${name} must be a ${type}, not ${typeof value}`)
}

export function text(name: string, value: unknown): string {
  if (typeof value !== 'string') throw wrongType(name, 'a string', value)
  return value
}

/** Rejects a lone surrogate. UTF-8 would replace it, and so map different strings to the same key. */
export function wellFormed(name: string, key: string): string {
  if (/\p{Surrogate}/u.test(key)) throw new RangeError(`${name} contains a lone surrogate`)
  return key
}

export function flag(name: string, value: unknown = false): boolean {
  if (typeof value !== 'boolean') throw wrongType(name, 'a boolean', value)
  return value
}

export function integer(name: string, value: unknown): number {
  if (typeof value !== 'number') throw wrongType(name, 'a number', value)
  if (!Number.isSafeInteger(value))
    throw new RangeError(`${name} must be a whole number, not ${value}`)
  return value
}

/** Validates a positive number. Infinity is allowed. */
export function positive(name: string, value: unknown): number {
  if (typeof value !== 'number') throw wrongType(name, 'a number', value)
  if (!(value > 0)) throw new RangeError(`${name} must be above 0, not ${value}`)
  return value
}

/**
 * Validates a lease or member id. Unsafe integers are rejected because they have lost precision.
 */
export function id64(name: string, value: unknown): Int64 {
  if (Number.isSafeInteger(value)) return value as number
  if (typeof value !== 'bigint') throw wrongType(name, 'a bigint', value)
  if (value < -(2n ** 63n) || value >= 2n ** 64n)
    throw new RangeError(`${name} must fit 64 bits, not ${value}`)
  return fromBigInt(value)
}

export function list<Item>(name: string, value: readonly Item[]): readonly Item[] {
  if (!Array.isArray(value)) throw wrongType(name, 'an array', value)
  return value
}

export function callback<Callback>(name: string, value: Callback): Callback {
  if (typeof value !== 'function') throw wrongType(name, 'a function', value)
  return value
}

/** Looks up `word` in `table`. Throws a TypeError if it is missing. */
export function choice<Meaning>(
  name: string,
  word: string,
  table: Readonly<Record<string, Meaning>>,
): Meaning {
  if (Object.hasOwn(table, text(name, word))) return table[word] as Meaning
  throw new TypeError(`${name} must be one of ${Object.keys(table).join(' ')}, not ${word}`)
}
