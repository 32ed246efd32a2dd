/** Finds the body that has called the present code, through an `AsyncLocalStorage`. */
import { AsyncLocalStorage } from 'node:async_hooks'
import type { Store } from '../commit/store.ts'

export interface Frame<Body> {
  readonly store: Store
  /** Whether the search ends here, since the call is no part of those around it. */
  readonly isOutermost: boolean
  /** Null once it has ended. A timer or a socket that a body starts keeps the frame, but not the body. */
  body: Body | null
}

interface Chain<Body> {
  readonly frame: Frame<Body>
  readonly outer: Chain<Body> | undefined
}

export class Frames<Body> {
  readonly #chains = new AsyncLocalStorage<Chain<Body>>()

  run<Result>(frame: Frame<Body>, action: () => Result): Result {
    let outer = this.#chains.getStore()
    // Calls that each schedule the next would otherwise make an endless chain.
    while (outer?.frame.body === null) outer = outer.outer
    return this.#chains.run({ frame, outer }, action)
  }

  /** The innermost of this database that has not ended. */
  find(store: Store): Body | null {
    for (let chain = this.#chains.getStore(); chain !== undefined; chain = chain.outer) {
      const { frame } = chain
      if (frame.store === store && (frame.body !== null || frame.isOutermost)) return frame.body
    }
    return null
  }
}
