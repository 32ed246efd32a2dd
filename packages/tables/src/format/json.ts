/** Strict JSON serialisation that rejects values `JSON.stringify` would silently alter. */
import { TablesError } from '../base/errors.ts'

const MAX_DEPTH = 100

/**
 * Serialises a value as JSON. Throws a TypeError if JSON cannot represent the value exactly. Two
 * lossy conversions are allowed: undefined properties are omitted, and -0 becomes 0.
 */
export function formatJson(subject: string, value: unknown): string {
  const flaw = findFlaw(value, 0)
  if (flaw === null) return JSON.stringify(value)
  throw new TypeError(
    `${subject}${formatPath(flaw.path)} is ${flaw.what}, which JSON cannot represent`,
  )
}

export function parseJson(key: string, text: string): unknown {
  try {
    return JSON.parse(text)
  } catch (cause) {
    throw new TablesError('UNREADABLE', `the value of the key ${key} is not JSON`, { cause })
  }
}

export function formatPath(path: readonly PropertyKey[]): string {
  return path.map((step) => (typeof step === 'number' ? `[${step}]` : `.${String(step)}`)).join('')
}

/**
 * Whether the value is a plain object. Also works for objects from another realm, such as a Jest
 * sandbox, which have a different `Object.prototype`.
 */
export function isPlainObject(value: unknown): value is Record<string, unknown> {
  if (typeof value !== 'object' || value === null) return false
  const prototype: unknown = Object.getPrototypeOf(value)
  return prototype === null || Object.getPrototypeOf(prototype) === null
}

interface Flaw {
  readonly what: string
  readonly path: readonly PropertyKey[]
}

function findFlaw(value: unknown, depth: number): Flaw | null {
  if (value === null || typeof value === 'string' || typeof value === 'boolean') return null
  if (typeof value === 'number' && Number.isFinite(value)) return null
  const isArray = Array.isArray(value)
  if (!isArray && !isPlainObject(value)) return { what: describe(value), path: [] }
  if (depth === MAX_DEPTH) return { what: `circular or over ${MAX_DEPTH} levels deep`, path: [] }
  for (const step of isArray ? value.keys() : Object.keys(value)) {
    const each: unknown = Reflect.get(value, step)
    const flaw = each === undefined && !isArray ? null : findFlaw(each, depth + 1)
    if (flaw !== null) return { what: flaw.what, path: [step, ...flaw.path] }
  }
  return null
}

function describe(value: unknown): string {
  if (typeof value === 'number' || value === undefined) return String(value)
  return typeof value === 'object'
    ? `an instance of ${value?.constructor?.name}`
    : `a ${typeof value}`
}
