/** Tracks the enclosing transaction or query with `AsyncLocalStorage`. */
import { AsyncLocalStorage } from 'node:async_hooks'
import type { Store } from '../commit/store.ts'

export interface Frame<Value> {
  readonly store: Store
  /**
   * Whether this frame belongs to a top-level call. The search for an enclosing transaction stops
   * at such a frame.
   */
  readonly isOutermost: boolean
  /**
   * The callback's context. Set to null when the callback finishes, so that timers and sockets
   * created by the callback do not keep the context in memory.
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
    // Drop the frames of finished callbacks. Otherwise the frame list would grow indefinitely if
    // each transaction starts another transaction.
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
