/** Views of the state that refuse changes, and name the one that was tried. */
import { types } from 'node:util'
import { childrenOf, isObject, stepTo, stepToProperty } from '../codec/children.ts'

/** A view is slower than the state, so after this many values small records are given as they are. */
const MAX_STEPS = 10_000
/** The most values in such a record, with all that it contains. */
const RECORD_VALUES = 200

const ARRAY_CHANGES = new Set<unknown>(
  'copyWithin fill pop push reverse shift sort splice unshift'.split(' '),
)
const COLLECTION_CHANGES = new Set<unknown>(['set', 'add', 'delete', 'clear'])
/** Those of newer engines. They change nothing. */
const SET_OPERATIONS = new Set<unknown>(
  'union intersection difference symmetricDifference isSubsetOf isSupersetOf isDisjointFrom'.split(
    ' ',
  ),
)

type Collection = Map<unknown, unknown> | Set<unknown>

/** The views of one run. An object has only one, so that identities compare as in the state. */
export class Guard {
  /** Kept, since the selector may catch it. */
  refusal: TypeError | null = null
  /** Code that asks for the type of a collection, as a deep comparison does, sees that a view is none. */
  wasInspected = false
  readonly #views = new Map<object, object>()
  readonly #originals = new Map<object, object>()
  #steps = 0

  get isSlow(): boolean {
    return this.#steps > MAX_STEPS
  }

  resolve(value: object): object {
    return types.isDate(value) ? value : (this.#originals.get(value) ?? value)
  }

  view(value: unknown, path: () => string): unknown {
    this.#steps += 1
    // A proxy must not hide the children of a frozen object, and cannot stand for bytes.
    if (!isObject(value) || ArrayBuffer.isView(value) || !Object.isExtensible(value)) return value
    let view = this.#views.get(value)
    if (view === undefined) {
      if (this.isSlow && this.#deduct(value, RECORD_VALUES) >= 0) return value
      view = types.isDate(value)
        ? structuredClone(value)
        : new Proxy(value, this.#traps(value, path))
      this.#views.set(value, view)
      this.#originals.set(view, value)
    }
    return view
  }

  /**
   * What remains of `room` after the values within this one. It is negative also if any of them has a
   * view: the selector must not reach one object both with and without.
   */
  #deduct(value: unknown, room: number): number {
    if (!isObject(value) || ArrayBuffer.isView(value)) return room - 1
    if (this.#views.has(value)) return -1
    const isRecord = Object.getPrototypeOf(value) === Object.prototype
    if (!isRecord && isCollection(value) && value.size > room) return -1
    const children = isRecord ? Object.values(value) : childrenOf(value)
    let left = room - 1
    for (let at = 0; at < children.length && left >= 0; at++)
      left = this.#deduct(children[at], left)
    return left
  }

  #traps(target: object, path: () => string): ProxyHandler<object> {
    const isArray = Array.isArray(target)
    const hasEntries = !isArray && isCollection(target)
    const changes = isArray ? ARRAY_CHANGES : hasEntries ? COLLECTION_CHANGES : null
    const pathTo = (key: string | symbol): string =>
      path() + (isArray && key !== 'length' ? `[${String(key)}]` : stepToProperty(String(key)))
    const assign = (_: object, key: string | symbol): never => this.#refuse(`sets ${pathTo(key)}`)
    return {
      get: (_, key, view: object) => {
        if (changes?.has(key)) return () => this.#refuse(`calls ${path()}.${String(key)}()`)
        if (hasEntries) return this.#member(target, key, { view, path })
        const child: unknown = Reflect.get(target, key)
        return Object.hasOwn(target, key) ? this.view(child, () => pathTo(key)) : child
      },
      set: assign,
      defineProperty: assign,
      deleteProperty: (_, key) => this.#refuse(`deletes ${pathTo(key)}`),
      setPrototypeOf: () => this.#refuse(`sets the prototype of ${path()}`),
      preventExtensions: () => this.#refuse(`freezes ${path()}`),
    }
  }

  /** The methods of a Map or a Set do not work on a proxy. */
  #member(
    target: Collection,
    name: string | symbol,
    { view, path }: { readonly view: object; readonly path: () => string },
  ): unknown {
    const original = (key: unknown): unknown => (isObject(key) && this.#originals.get(key)) || key
    const child = (value: unknown, key: unknown): unknown =>
      this.view(value, () => path() + (isObject(key) ? '…' : stepTo(target, 1, key)))
    function* each<Item>(pick: (key: unknown, value: unknown) => Item): Generator<Item> {
      for (const [key, value] of target.entries()) yield pick(key, value)
    }
    const entries = (): Generator<readonly [unknown, unknown]> =>
      each((key, value) => [child(key, key), child(value, key)])
    const values = (): Generator => each((key, value) => child(value, key))
    switch (name) {
      case 'get':
        if (!types.isMap(target)) return undefined
        return (key: unknown) => child(target.get(original(key)), key)
      case 'has':
        return (key: unknown) => target.has(original(key))
      case 'keys':
        return () => each((key) => child(key, key))
      case 'values':
        return values
      case 'entries':
        return entries
      case Symbol.iterator:
        return types.isMap(target) ? entries : values
      case 'forEach':
        return (visit: (...all: unknown[]) => void, self?: unknown) => {
          for (const [key, value] of entries()) visit.call(self, value, key, view)
        }
      default:
        this.wasInspected ||= name === Symbol.toStringTag
        if (!SET_OPERATIONS.has(name) || !(name in target)) return Reflect.get(target, name)
        return (other: unknown) =>
          Reflect.apply(Reflect.get(target, name), new Set(values()), [other])
    }
  }

  #refuse(what: string): never {
    throw (this.refusal ??= new TypeError(
      `the selector ${what}, but only commands may change the state: work on a copy, as toSorted() does`,
    ))
  }
}

function isCollection(value: object): value is Collection {
  return types.isMap(value) || types.isSet(value)
}
