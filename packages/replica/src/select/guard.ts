/** Read-only proxies that protect the state and record the first attempted mutation. */
import { types } from 'node:util'
import { childrenOf, isObject, stepTo, stepToProperty } from '../codec/children.ts'

/** After this many accesses, small objects are returned without a proxy to reduce overhead. */
const MAX_STEPS = 10_000
/**
 * An object is returned without a proxy only if it contains at most this many values, including
 * nested values.
 */
const RECORD_VALUES = 200

const ARRAY_CHANGES = new Set<unknown>(
  'copyWithin fill pop push reverse shift sort splice unshift'.split(' '),
)
const COLLECTION_CHANGES = new Set<unknown>(['set', 'add', 'delete', 'clear'])
/** Non-mutating Set methods available in newer engines. */
const SET_OPERATIONS = new Set<unknown>(
  'union intersection difference symmetricDifference isSubsetOf isSupersetOf isDisjointFrom'.split(
    ' ',
  ),
)

type Collection = Map<unknown, unknown> | Set<unknown>

interface Place {
  readonly view: object
  readonly path: () => string
}

/** Creates the proxies for one selector run. Proxies are cached to preserve object identity. */
export class WriteGuard {
  /** Describes the first mutation that the selector attempted. */
  change: string | null = null
  /**
   * False if the selector's result must be discarded because the proxies may have affected it.
   * Proxies cannot emulate every mutation, and a proxied collection fails some type checks.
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
    // Typed arrays cannot be proxied, and proxy invariants forbid wrapping a frozen object's
    // properties.
    if (!isObject(value) || ArrayBuffer.isView(value) || !Object.isExtensible(value)) return value
    let view = this.#views.get(value)
    if (view === undefined) {
      const maySkip = this.isSlow && this.change === null
      if (maySkip && this.#deduct(value, RECORD_VALUES) >= 0) return value
      view = types.isDate(value)
        ? structuredClone(value)
        : new Proxy(value, this.#traps(value, path))
      this.#views.set(value, view)
      this.#originals.set(view, value)
    }
    return view
  }

  /**
   * Counts the values nested in `value` and returns `budget` minus that count. A negative result
   * means that the value needs a proxy. The result is also negative if a nested object already has
   * a proxy, because exposing the raw object too would break identity comparisons.
   */
  #deduct(value: unknown, budget: number): number {
    if (!isObject(value) || ArrayBuffer.isView(value)) return budget - 1
    if (this.#views.has(value)) return -1
    const isRecord = Object.getPrototypeOf(value) === Object.prototype
    if (!isRecord && isCollection(value) && value.size > budget) return -1
    const children = isRecord ? Object.values(value) : childrenOf(value)
    let left = budget - 1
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
    const traps: ProxyHandler<object> = {
      get: (_, key, view: object) => {
        if (changes?.has(key)) return this.#changer(target, key, { view, path })
        if (hasEntries) return this.#member(target, key, { view, path })
        const child: unknown = Reflect.get(this.#asSeen(target), key)
        return Object.hasOwn(target, key) ? this.view(child, () => pathTo(key)) : child
      },
      set: assign,
      defineProperty: assign,
      deleteProperty: (_, key) => this.#refuse(`deletes ${pathTo(key)}`),
      setPrototypeOf: () => this.#refuse(`sets the prototype of ${path()}`),
      preventExtensions: () => this.#refuse(`freezes ${path()}`),
    }
    // If the selector enumerates the properties of a Map or Set, assume that a type check
    // misidentified the proxy as a plain object.
    if (hasEntries)
      traps.ownKeys = () => {
        this.isUsable = false
        return Reflect.ownKeys(target)
      }
    return traps
  }

  /**
   * Intercepts a mutating method. `sort` and `reverse` are emulated on a copy of the array,
   * provided that every object returned to the selector so far was protected by a proxy.
   */
  #changer(target: object, name: string | symbol, { view, path }: Place): unknown {
    return (compare?: (a: unknown, b: unknown) => number) => {
      const what = `calls ${path()}.${String(name)}()`
      if ((name !== 'sort' && name !== 'reverse') || this.isSlow) return this.#refuse(what)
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
  #member(target: Collection, name: string | symbol, { view, path }: Place): unknown {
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

  #refuse(what: string): never {
    this.change ??= what
    this.isUsable = false
    throw new TypeError(`the selector ${what}, so it is retried on a copy of the state`)
  }
}

function isCollection(value: object): value is Collection {
  return types.isMap(value) || types.isSet(value)
}
