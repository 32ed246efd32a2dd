/** Runs a selector on a view of the state that refuses changes, and names the one that was tried. */
import { types } from 'node:util'
import { isObject, stepTo, stepToProperty } from '../codec/children.ts'

/** A view is slower than the state, so a selector that takes more steps runs again without one. */
const MAX_STEPS = 10_000

const ARRAY_CHANGES = new Set<unknown>(
  'copyWithin fill pop push reverse shift sort splice unshift'.split(' '),
)
const COLLECTION_CHANGES = new Set<unknown>(['set', 'add', 'delete', 'clear'])

type Collection = Map<unknown, unknown> | Set<unknown>

export interface Selected {
  readonly value: unknown
  /** The object of the state for which one within `value` stands; any other as it is. */
  readonly resolve: (value: object) => object
}

/** Throws the error of the selector, or a TypeError if it tries to change the state. */
export function selectReadOnly(state: object, selector: (state: never) => unknown): Selected {
  const guard = new Guard()
  let selected: Selected | null = null
  try {
    const value = selector(guard.view(state, () => 'state') as never)
    selected = { value, resolve: (each) => guard.resolve(each) }
  } catch {
    // The view may be the cause, as for structuredClone. An error of the selector comes again below.
  }
  if (guard.refusal !== null) throw guard.refusal
  if (selected !== null && guard.isFaithful) return selected
  return { value: selector(state as never), resolve: (each) => each }
}

/** The views of one run. An object has only one, so that identities compare as in the state. */
class Guard {
  /** Kept, since the selector may catch it. */
  refusal: TypeError | null = null
  readonly #views = new Map<object, object>()
  readonly #originals = new Map<object, object>()
  #steps = 0
  /** Code that asks for the type of a collection, as a deep comparison does, sees that a view is none. */
  #wasInspected = false

  /** The selector has given what it would on the state itself. */
  get isFaithful(): boolean {
    return this.#steps <= MAX_STEPS && !this.#wasInspected
  }

  resolve(value: object): object {
    return types.isDate(value) ? value : (this.#originals.get(value) ?? value)
  }

  view(value: unknown, path: () => string): unknown {
    if (++this.#steps > MAX_STEPS) throw new RangeError('the selector runs again without a view')
    // A proxy must not hide the children of a frozen object, and cannot stand for bytes.
    if (!isObject(value) || ArrayBuffer.isView(value) || !Object.isExtensible(value)) return value
    let view = this.#views.get(value)
    if (view === undefined) {
      view = types.isDate(value)
        ? structuredClone(value)
        : new Proxy(value, this.#traps(value, path))
      this.#views.set(value, view)
      this.#originals.set(view, value)
    }
    return view
  }

  #traps(target: object, path: () => string): ProxyHandler<object> {
    const isArray = Array.isArray(target)
    const isCollection = !isArray && (types.isMap(target) || types.isSet(target))
    const changes = isArray ? ARRAY_CHANGES : isCollection ? COLLECTION_CHANGES : null
    const pathTo = (key: string | symbol): string =>
      path() + (isArray && key !== 'length' ? `[${String(key)}]` : stepToProperty(String(key)))
    const assign = (_: object, key: string | symbol): never => this.#refuse(`sets ${pathTo(key)}`)
    return {
      get: (_, key, view: object) => {
        if (changes?.has(key)) return () => this.#refuse(`calls ${path()}.${String(key)}()`)
        if (isCollection) return this.#member(target, key, { view, path })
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
        this.#wasInspected ||= name === Symbol.toStringTag
        return Reflect.get(target, name)
    }
  }

  #refuse(what: string): never {
    throw (this.refusal ??= new TypeError(
      `the selector ${what}, but only commands may change the state: work on a copy, as toSorted() does`,
    ))
  }
}
