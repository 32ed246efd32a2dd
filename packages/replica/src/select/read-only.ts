/** Runs selectors so that they cannot change the state, and so that each runs once. */
import { types } from 'node:util'
import { Guard } from './guard.ts'

export type Selector = (state: never) => unknown

export interface Selected {
  readonly value: unknown
  /** The object of the state for which one within `value` stands; any other as it is. */
  readonly resolve: (value: object) => object
}

/** A program has few source texts, unless it generates them. */
const MAX_EXEMPT = 1_000
/** How the engine refuses a proxy, as in `structuredClone` or `Map.prototype.get.call`. */
const PROXY_REFUSED = /could not be cloned|incompatible receiver/

export class ReadOnly {
  /**
   * The selectors that get the state itself, since a guard has proved too slow or unfit for them.
   * They are known by their source texts: most are closures, and new at every call.
   */
  readonly #exempt = new Set<string>()

  /** Throws the error of the selector, or a TypeError if it tries to change the state. */
  select(state: object, selector: Selector): Selected {
    const isExempt = this.#exempt.size > 0 && this.#exempt.has(String(selector))
    const guarded = isExempt ? null : this.#selectGuarded(state, selector)
    return guarded ?? { value: selector(state as never), resolve: (each) => each }
  }

  /** Null if the selector has passed a view to code that takes no proxy. Only that run is repeated. */
  #selectGuarded(state: object, selector: Selector): Selected | null {
    const guard = new Guard()
    let selected: Selected | null = null
    try {
      const value = selector(guard.view(state, () => 'state') as never)
      if (!guard.wasInspected) selected = { value, resolve: (each) => guard.resolve(each) }
    } catch (error) {
      if (!guard.wasInspected && !refusesProxy(error)) throw guard.refusal ?? error
    }
    if (guard.refusal !== null) throw guard.refusal
    if (selected === null || guard.isSlow) {
      if (this.#exempt.size === MAX_EXEMPT) this.#exempt.clear()
      this.#exempt.add(String(selector))
    }
    return selected
  }
}

function refusesProxy(error: unknown): boolean {
  const isError = error instanceof Error || types.isNativeError(error)
  return isError && PROXY_REFUSED.test(error.message)
}
