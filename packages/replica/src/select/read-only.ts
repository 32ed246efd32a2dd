/**
 * Runs the selector functions passed to `read()` and `watch()`, and prevents them from modifying
 * the state.
 */
import { types } from 'node:util'
import type { Log } from '@coracle/cluster'
import { cloneLazily } from '../codec/clone.ts'
import { WriteGuard } from './guard.ts'

export type Selector = (state: never) => unknown

export interface Selected {
  readonly value: unknown
  /** Returns the object behind a read-only proxy. Other objects are returned unchanged. */
  readonly resolve: (value: object) => object
  /** Whether the selector sorted or reversed a proxied array. */
  readonly isChanged?: boolean
}

/**
 * The form in which a selector receives the state.
 *
 * - `view`: a read-only proxy. This is the default.
 * - `state`: the state itself. Used for a non-mutating selector if the proxy is too slow or causes
 *   errors.
 * - `copy`: a copy of the state. Used for a selector that may mutate its argument.
 */
type Access = 'view' | 'state' | 'copy'

/**
 * Maximum number of selectors whose access mode is cached. Only programs that generate selectors
 * dynamically should reach this limit.
 */
const MAX_CACHED_SELECTORS = 1_000
/**
 * Matches the errors thrown when built-ins such as `structuredClone` or `Map.prototype.get.call`
 * receive a proxy.
 */
const PROXY_ERROR = /could not be cloned|incompatible receiver/
/**
 * Matches selector source code that would silently behave differently with a proxy, such as a call
 * to `util.types.isMap()`.
 */
const DETECTS_PROXY = /\bis(?:Map|Set)\)?\(|\btry\b[^]*\bstructuredClone\b/

export class ReadOnly {
  readonly #log: Log
  /**
   * Cached access modes for selectors that were slow, incompatible with proxies, or mutating. Keyed
   * by source code, because most callers create a new closure for each read.
   */
  readonly #accessModes = new Map<string, Access>()

  constructor(log: Log) {
    this.#log = log
  }

  /** Runs the selector and propagates its errors. */
  select(state: object, selector: Selector): Selected {
    const source = String(selector)
    const access = this.#chooseAccess(source)
    if (access !== 'view') {
      const value = selector((access === 'copy' ? cloneLazily(state) : state) as never)
      return { value, resolve: (each) => each }
    }
    const guard = new WriteGuard()
    try {
      const value = selector(guard.view(state, () => 'state') as never)
      const isChanged = guard.change !== null
      if (guard.isUsable) return { value, resolve: (each) => guard.resolve(each), isChanged }
    } catch (error) {
      guard.isUsable &&= !isProxyError(error)
      if (guard.isUsable) throw error
    } finally {
      this.#updateAccessMode(source, guard)
    }
    // Rerun the selector without the read-only proxy.
    return this.select(state, selector)
  }

  #chooseAccess(source: string): Access {
    const known = this.#accessModes.size > 0 ? this.#accessModes.get(source) : undefined
    return known ?? (DETECTS_PROXY.test(source) ? 'copy' : 'view')
  }

  #updateAccessMode(source: string, { change, isUsable, isSlow }: WriteGuard): void {
    if (change === null && isUsable && !isSlow) return
    const hasWarned = this.#accessModes.has(source)
    if (change !== null && !hasWarned) {
      const message =
        `a selector ${change}, but only commands may change the state. It runs on a copy, which is ` +
        'slow: use non-mutating methods such as toSorted()'
      this.#log({ level: 'warn', type: 'selector-writes', message })
    }
    const otherwise = change !== null || hasWarned ? 'copy' : 'state'
    if (this.#accessModes.size === MAX_CACHED_SELECTORS) this.#accessModes.clear()
    this.#accessModes.set(source, isUsable && !isSlow ? 'view' : otherwise)
  }
}

function isProxyError(error: unknown): boolean {
  const isError = error instanceof Error || types.isNativeError(error)
  return isError && PROXY_ERROR.test(error.message)
}
