/** Classifies objects into the types that the codec supports. */
import { types } from 'node:util'

/**
 * The object types that the codec supports. `bare` means an object without inherited properties,
 * such as `Object.create(null)`. Query string parsers often return such objects.
 */
export type Kind = 'Object' | 'bare' | 'Array' | 'Map' | 'Set' | 'Date' | 'Uint8Array' | 'Buffer'

/** Maps each supported built-in prototype to its type name. */
const KINDS = new Map<unknown, Kind>(
  // eslint-disable-next-line no-restricted-globals -- the class, not the clock
  [Object, Array, Map, Set, Date, Uint8Array, Buffer].map((type) => [
    type.prototype,
    type.name as Kind,
  ]),
)

/**
 * Returns the object's type, or null if the codec does not support the type. Also handles objects
 * from other realms, such as a Jest sandbox.
 */
export function classify(value: object): Kind | null {
  const prototype = Object.getPrototypeOf(value) as object | null
  const kind = KINDS.get(prototype) ?? classifyPrototype(prototype)
  if (kind === 'Object' || kind === 'bare' || kind === 'Array') return kind
  // Proxies are supported only for plain objects and arrays.
  return types.isProxy(value) ? null : kind
}

/** Describes an unsupported object for an error message. */
export function describeUnsupported(value: object): string {
  const prototype = Object.getPrototypeOf(value) as object
  if (KINDS.has(prototype)) return `a proxy of a ${KINDS.get(prototype)}`
  if (Object.hasOwn(prototype, 'constructor'))
    return `an instance of ${prototype.constructor?.name || 'a class'}`
  return 'an object with another prototype, as after an assignment to the key __proto__'
}

function classifyPrototype(prototype: object | null): Kind | null {
  if (prototype === null) return 'bare'
  if (Object.getPrototypeOf(prototype) === null && Reflect.ownKeys(prototype).length === 0)
    return 'bare'
  const type = prototype.constructor
  if (type?.prototype !== prototype || !String(type).includes('[native code]')) return null
  return [...KINDS.values()].find((kind) => kind === type.name) ?? null
}
