/** Tracks the enclosing transaction or query with `AsyncLocalStorage`. */
import { AsyncLocalStorage } from 'node:async_hooks'
import type { Store } from '../commit/store.ts'

export interface Frame<Value> {
  readonly store: Store
  /** Whether this is a top-level call. Lookups do not continue past it. */
  readonly isOutermost: boolean
  /**
   * Cleared when the callback finishes, so that its timers and sockets do not retain the context.
   */
  body: Value | null
}

interface Chain<Value> {
  readonly frame: Frame<Value>
  readonly outer: Chain<Value> | undefined
}

export class Frames<Value> {
  readonly #chains = new AsyncLocalStorage<Chain<Value>>()

  run<Result>(frame: Frame<Value>, action: () => Result): Result {
    let outer = this.#chains.getStore()
    // Unlink callbacks that have finished. Otherwise the chain would grow indefinitely when each
    // call schedules the next call.
    while (outer?.frame.body === null) outer = outer.outer
    return this.#chains.run({ frame, outer }, action)
  }

  /** Returns the innermost active context for the database. */
  find(store: Store): Value | null {
    for (let chain = this.#chains.getStore(); chain !== undefined; chain = chain.outer) {
      const { frame } = chain
      if (frame.store === store && (frame.body !== null || frame.isOutermost)) return frame.body
    }
    return null
  }
}
