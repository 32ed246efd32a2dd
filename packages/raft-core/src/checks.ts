/**
 * Checks of arguments, for entry points that plain JavaScript may call. Each throws a TypeError that
 * names the argument, what it must be, and what it is.
 *
 * @packageDocumentation
 */

/** The error for an argument of the wrong type: `id must be a string, not number`. */
export function wrongType(name: string, expected: string, value: unknown): TypeError {
  return new TypeError(`${name} must be ${expected}, not ${typeOf(value)}`)
}

/** Refuses arrays, and promises: those are a forgotten `await`. */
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

/** Checks the `typeof` of options that may be absent: undefined or null. */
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

/** Checks that an implementation of a contract has these methods. */
export function checkMethods<Part>(
  name: string,
  part: Part,
  methods: readonly (keyof Part & string)[],
): void {
  checkObject(name, part)
  for (const method of methods) checkFunction(`${name}.${method}`, part[method])
}

/** Accepts a safe integer from `least` on. Any other number is a RangeError. */
export function checkInteger(name: string, value: unknown, least: number = 0): void {
  if (typeof value !== 'number') throw wrongType(name, 'a number', value)
  if (!Number.isSafeInteger(value) || value < least)
    throw new RangeError(`${name} must be a whole number of at least ${least}, not ${value}`)
}

/** Accepts a Buffer too, and the arrays of another realm, such as Jest's. */
export function checkBytes(name: string, value: unknown): void {
  if (!(value instanceof Uint8Array) && typeOf(value) !== 'Uint8Array')
    throw wrongType(name, 'a Uint8Array', value)
}

/** Accepts an absent signal too. */
export function checkSignal(name: string, signal: unknown): void {
  if (signal !== undefined && signal !== null && !('addEventListener' in Object(signal)))
    throw wrongType(name, 'an AbortSignal', signal)
}

/** Never the value itself, which may be large or secret. */
function typeOf(value: unknown): string {
  if (value === null) return 'null'
  if (typeof value !== 'object') return typeof value
  return Object.prototype.toString.call(value).slice('[object '.length, -1)
}
