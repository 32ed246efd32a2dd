/** Runs selectors so that they give what they would on the state itself, but cannot change it. */
import { types } from 'node:util'
import type { Log } from '@coracle/cluster'
import { cloneLazily } from '../codec/clone.ts'
import { Guard } from './guard.ts'

export type Selector = (state: never) => unknown

export interface Selected {
  readonly value: unknown
  /** The object of the state for which one within `value` stands; any other as it is. */
  readonly resolve: (value: object) => object
  /** The selector has seen another order than the state has. */
  readonly isChanged?: boolean
}

/**
 * What a selector gets. If a view is too slow or unfit for it, that is the state itself, or a copy
 * if it may make changes.
 */
type Access = 'view' | 'state' | 'copy'

/** A program has few source texts, unless it generates them. */
const MAX_KNOWN = 1_000
/** How the engine refuses a proxy, as in `structuredClone` or `Map.prototype.get.call`. */
const PROXY_REFUSED = /could not be cloned|incompatible receiver/
/** These tell a view from the state without touching it, so only the source text shows them. */
const ASKS_ENGINE = /\bis(?:Map|Set)\)?\(|\btry\b[^]*\bstructuredClone\b/

export class ReadOnly {
  readonly #log: Log
  /**
   * The selectors that are no ordinary ones; those with a view have made a change. They are known by
   * their source texts: most are closures, and new at every call.
   */
  readonly #known = new Map<string, Access>()

  constructor(log: Log) {
    this.#log = log
  }

  /** Throws the error of the selector. */
  select(state: object, selector: Selector): Selected {
    const source = String(selector)
    const access = this.#chooseAccess(source)
    if (access !== 'view') {
      const value = selector((access === 'copy' ? cloneLazily(state) : state) as never)
      return { value, resolve: (each) => each }
    }
    const guard = new Guard()
    try {
      const value = selector(guard.view(state, () => 'state') as never)
      const isChanged = guard.change !== null
      if (guard.isFit) return { value, resolve: (each) => guard.resolve(each), isChanged }
    } catch (error) {
      guard.isFit &&= !refusesProxy(error)
      if (guard.isFit) throw error
    } finally {
      this.#learn(source, guard)
    }
    // Only this run is repeated, and without a view.
    return this.select(state, selector)
  }

  #chooseAccess(source: string): Access {
    const known = this.#known.size > 0 ? this.#known.get(source) : undefined
    return known ?? (ASKS_ENGINE.test(source) ? 'copy' : 'view')
  }

  #learn(source: string, { change, isFit, isSlow }: Guard): void {
    if (change === null && isFit && !isSlow) return
    const hasWarned = this.#known.has(source)
    if (change !== null && !hasWarned) {
      const message =
        `a selector ${change}, but only commands change the state, so it gets a copy, which is ` +
        'slow: make your own, as toSorted() does'
      this.#log({ level: 'warn', type: 'selector-writes', message })
    }
    const otherwise = change !== null || hasWarned ? 'copy' : 'state'
    if (this.#known.size === MAX_KNOWN) this.#known.clear()
    this.#known.set(source, isFit && !isSlow ? 'view' : otherwise)
  }
}

function refusesProxy(error: unknown): boolean {
  const isError = error instanceof Error || types.isNativeError(error)
  return isError && PROXY_REFUSED.test(error.message)
}
