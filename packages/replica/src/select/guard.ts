/** Read-only proxies that protect the state and record the first attempted mutation. */
import { types } from 'node:util'
import { childrenOf, isObject, stepTo, stepToProperty } from '../codec/children.ts'

/**
 * Number of property reads after which a selector receives small objects directly, to limit proxy
 * overhead.
 */
const MAX_STEPS = 10_000
/**
 * Objects with at most this many values, counted recursively, are not proxied once a selector
 * exceeds `MAX_STEPS`.
 */
const RECORD_VALUES = 200

const ARRAY_CHANGES = new Set<unknown>(
  'copyWithin fill pop push reverse shift sort splice unshift'.split(' '),
)
const COLLECTION_CHANGES = new Set<unknown>(['set', 'add', 'delete', 'clear'])
/** Non-mutating Set methods available in newer JavaScript engines. */
const SET_OPERATIONS = new Set<unknown>(
  'union intersection difference symmetricDifference isSubsetOf isSupersetOf isDisjointFrom'.split(
    ' ',
  ),
)

type Collection = Map<unknown, unknown> | Set<unknown>

interface ProxyInfo {
  readonly view: object
  readonly path: () => string
}

/**
 * Wraps the state in read-only proxies for one selector call. Proxies are cached to preserve object
 * identity.
 */
export class WriteGuard {
  /** Describes the first mutation that the selector attempted. */
  change: string | null = null
  /**
   * False if the selector must be rerun without read-only proxies, because a proxy blocked a write
   * or may have affected a runtime type check.
   */
  isUsable = true
  readonly #views = new Map<object, object>()
  readonly #originals = new Map<object, object>()
  /** Reordered copies of the arrays that the selector sorted or reversed. */
  #reordered: Map<object, object> | null = null
  #steps = 0

  get isSlow(): boolean {
    return this.#steps > MAX_STEPS
  }

  resolve(value: object): object {
    return types.isDate(value) ? value : this.#asSeen(this.#originals.get(value) ?? value)
  }

  view(value: unknown, path: () => string): unknown {
    this.#steps += 1
    // Return typed arrays and frozen objects without a proxy. Typed array methods fail on a proxy,
    // and a proxy for a frozen object must return the original property values.
    if (!isObject(value) || ArrayBuffer.isView(value) || !Object.isExtensible(value)) return value
    let view = this.#views.get(value)
    if (view === undefined) {
      const maySkip = this.isSlow && this.change === null
      if (maySkip && this.#subtractSize(value, RECORD_VALUES) >= 0) return value
      view = types.isDate(value)
        ? structuredClone(value)
        : new Proxy(value, this.#traps(value, path))
      this.#views.set(value, view)
      this.#originals.set(view, value)
    }
    return view
  }

  /**
   * Counts the values in `value` recursively and returns the remaining `budget`. A negative result
   * means that `value` needs a read-only proxy.
   *
   * Also returns a negative result if a nested object is already proxied, because exposing both the
   * proxy and its target would break `===`.
   */
  #subtractSize(value: unknown, budget: number): number {
    if (!isObject(value) || ArrayBuffer.isView(value)) return budget - 1
    if (this.#views.has(value)) return -1
    const isRecord = Object.getPrototypeOf(value) === Object.prototype
    if (!isRecord && isCollection(value) && value.size > budget) return -1
    const children = isRecord ? Object.values(value) : childrenOf(value)
    let left = budget - 1
    for (let at = 0; at < children.length && left >= 0; at++)
      left = this.#subtractSize(children[at], left)
    return left
  }

  #traps(target: object, path: () => string): ProxyHandler<object> {
    const isArray = Array.isArray(target)
    const hasEntries = !isArray && isCollection(target)
    const changes = isArray ? ARRAY_CHANGES : hasEntries ? COLLECTION_CHANGES : null
    const pathTo = (key: string | symbol): string =>
      path() + (isArray && key !== 'length' ? `[${String(key)}]` : stepToProperty(String(key)))
    const assign = (_: object, key: string | symbol): never => this.#reject(`sets ${pathTo(key)}`)
    const traps: ProxyHandler<object> = {
      get: (_, key, view: object) => {
        if (changes?.has(key)) return this.#interceptMutation(target, key, { view, path })
        if (hasEntries) return this.#member(target, key, { view, path })
        const child: unknown = Reflect.get(this.#asSeen(target), key)
        return Object.hasOwn(target, key) ? this.view(child, () => pathTo(key)) : child
      },
      set: assign,
      defineProperty: assign,
      deleteProperty: (_, key) => this.#reject(`deletes ${pathTo(key)}`),
      setPrototypeOf: () => this.#reject(`sets the prototype of ${path()}`),
      preventExtensions: () => this.#reject(`freezes ${path()}`),
    }
    // Discard the selector's result if it calls `Object.keys()` on a proxied Map or Set. The call
    // usually means that a type check misidentified the collection as a plain object.
    if (hasEntries)
      traps.ownKeys = () => {
        this.isUsable = false
        return Reflect.ownKeys(target)
      }
    return traps
  }

  /**
   * Returns a stub that throws in place of a mutating method such as `push`.
   *
   * `sort` and `reverse` operate on a copy instead of throwing. This exemption ends after
   * `MAX_STEPS` reads, when array elements may no longer be write-protected.
   */
  #interceptMutation(target: object, name: string | symbol, { view, path }: ProxyInfo): unknown {
    return (compare?: (a: unknown, b: unknown) => number) => {
      const what = `calls ${path()}.${String(name)}()`
      if ((name !== 'sort' && name !== 'reverse') || this.isSlow) return this.#reject(what)
      this.change ??= what
      const elements = [...(view as unknown[])]
      const order = name === 'sort' ? elements.toSorted(compare) : elements.toReversed()
      this.#reordered ??= new Map()
      this.#reordered.set(
        target,
        order.map((each) => this.#original(each)),
      )
      return view
    }
  }

  #asSeen(original: object): object {
    return this.#reordered?.get(original) ?? original
  }

  #original(value: unknown): unknown {
    return (isObject(value) && this.#originals.get(value)) || value
  }

  /** Wraps Map and Set methods, because the native methods throw if `this` is a proxy. */
  #member(target: Collection, name: string | symbol, { view, path }: ProxyInfo): unknown {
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
        return (key: unknown) => child(target.get(this.#original(key)), key)
      case 'has':
        return (key: unknown) => target.has(this.#original(key))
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
        this.isUsable &&= name !== Symbol.toStringTag
        if (!SET_OPERATIONS.has(name) || !(name in target)) return Reflect.get(target, name)
        return (other: unknown) =>
          Reflect.apply(Reflect.get(target, name), new Set(values()), [other])
    }
  }

  #reject(what: string): never {
    this.change ??= what
    this.isUsable = false
    throw new TypeError(`the selector ${what}, so it is retried on a copy of the state`)
  }
}

function isCollection(value: object): value is Collection {
  return types.isMap(value) || types.isSet(value)
}
