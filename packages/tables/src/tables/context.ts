/**
 * One run of a user's function, as its tables and queues see it.
 *
 * Half of a body must not commit. So it may write only until it returns, and if code that it has not
 * awaited uses its tables later, the transaction is refused.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import { deferred } from '../base/waiting.ts'
import type { Attempt } from '../commit/attempt.ts'
import { Draft } from '../commit/draft.ts'
import type { Store } from '../commit/store.ts'

export type Kind = 'transaction' | 'query'

/** A timer or a socket that a body starts keeps its frame, which therefore lets go of the context. */
interface Frame {
  readonly store: Store
  /** Null once the function has returned. */
  context: Context | null
  /** Whether the search for a context ends here, since the call is no part of those around it. */
  readonly isOutermost: boolean
  readonly outer: Frame | undefined
}

const frames = /* @__PURE__ */ new AsyncLocalStorage<Frame>()

/** The innermost function of this database that has called the present code, and has not returned. */
export function findContext(store: Store): Context | null {
  for (let frame = frames.getStore(); frame !== undefined; frame = frame.outer)
    if (frame.store === store && (frame.context !== null || frame.isOutermost)) return frame.context
  return null
}

/** Runs code that is no part of the body from which it may have been started. */
export function outsideBodies<Result>(store: Store, action: () => Result): Result {
  if (findContext(store) === null) return action()
  return frames.run({ store, context: null, isOutermost: true, outer: frames.getStore() }, action)
}

export class Context {
  readonly store: Store
  readonly draft: Draft
  readonly kind: Kind
  /** The tables that the attempt has used, in this function or in another of its own. */
  readonly tables: Set<string>
  readonly #parent: Context | null
  #state: 'running' | 'returned' | 'merged' = 'running'
  #hasChildren = false
  #isOutdated = false
  #refusal: Error | null = null
  /** The reads and nested calls under way. */
  #pending = 0
  #onIdle: (() => void) | null = null

  /** With a context as `within`, this is a nested call. */
  constructor(kind: Kind, within: Attempt | Context) {
    const isNested = within instanceof Context
    this.kind = kind
    this.draft = isNested ? new Draft(within.draft.attempt, within.draft) : new Draft(within)
    this.store = within.store
    this.tables = isNested ? within.tables : new Set()
    this.#parent = isNested ? within : null
    if (isNested) within.#hasChildren = true
  }

  get isNested(): boolean {
    return this.#parent !== null
  }

  /** Whether it and the functions around it have yet to return. */
  get isRunning(): boolean {
    return this.#state === 'running' && (this.#parent?.isRunning ?? true)
  }

  /** The context in which tables of this one act now: a nested body may use those of its parent. */
  get current(): Context {
    if (!this.#hasChildren) return this
    const innermost = findContext(this.store)
    for (let each = innermost; each !== null; each = each.#parent)
      if (each === this) return innermost as Context
    return this
  }

  /**
   * Whether a call that the function makes becomes a part of it. A query has no commit, so a transaction in
   * it is its own. So are the reads after that one, or they would miss its writes.
   */
  adopts(kind: Kind): boolean {
    if (this.kind === 'transaction') return true
    if (this.#parent !== null) return this.#parent.adopts(kind)
    this.#isOutdated ||= kind === 'transaction'
    return !this.#isOutdated
  }

  /** Runs the function. Calls of the database that it makes find this context. */
  async run(action: () => unknown): Promise<unknown> {
    const { store } = this
    const frame: Frame = {
      store,
      context: this,
      isOutermost: !this.isNested,
      outer: frames.getStore(),
    }
    try {
      return await frames.run(frame, action)
    } finally {
      frame.context = null
      this.#state = 'returned'
    }
  }

  /** Runs an operation of a table or queue. All of it counts as under way, not only its requests. */
  read<Result>(operation: (draft: Draft) => Promise<Result>): Promise<Result> {
    const { current } = this
    return current.track(() => {
      if (current.draft.attempt.outcome === null) return operation(current.draft)
      const message = 'the transaction has ended: await everything that uses its tables'
      throw current.refuse(new TypeError(message))
    })
  }

  async track<Result>(work: () => Promise<Result>): Promise<Result> {
    this.#pending++
    try {
      return await work()
    } finally {
      if (--this.#pending === 0) this.#onIdle?.()
    }
  }

  write(key: string, value: string | undefined): void {
    const { current } = this
    if (current.kind === 'transaction' && current.isRunning) return current.draft.set(key, value)
    const message =
      'only the body of a transaction can write, and only until it returns: await all that it starts'
    throw current.refuse(new TypeError(message))
  }

  /** Keeps the writes of the function from being committed, since the error may never reach it. */
  refuse(error: Error): Error {
    if (this.kind === 'query') return error
    this.#refusal ??= error
    if (this.#parent === null) this.draft.attempt.refuse(error)
    else if (this.#state === 'merged') this.#parent.refuse(error)
    return error
  }

  /** Waits for what the function has not awaited, and for the code that follows it. Throws a refusal. */
  async finish(): Promise<void> {
    while (this.#pending > 0) {
      const idle = deferred()
      this.#onIdle = idle.resolve
      await idle.promise
      await this.store.clock.nextTurn()
    }
    if (this.#refusal !== null) throw this.#refusal
  }

  /** Hands the writes of a nested transaction to its parent. */
  merge(): void {
    this.draft.merge()
    this.#state = 'merged'
  }
}
