/** Waits, and the signals that end them. */
import { setMaxListeners } from 'node:events'
import { setTimeout } from 'node:timers/promises'
import { isTransient } from './errors.ts'

/** The client has backed off already; this keeps an immediate failure from spinning. */
export const RETRY_MS = 50
/** Node runs a longer timer at once. */
export const MAX_TIMER_MS: number = 2 ** 31 - 1

export interface Deferred<Value> {
  readonly promise: Promise<Value>
  readonly resolve: (value: Value) => void
  readonly reject: (reason: unknown) => void
}

/** `Promise.withResolvers`, which Node 20 lacks. */
export function deferred<Value = void>(): Deferred<Value> {
  let resolve!: (value: Value) => void
  let reject!: (reason: unknown) => void
  const promise = new Promise<Value>((...settlers) => ([resolve, reject] = settlers))
  return { promise, resolve, reject }
}

/** Resolves after the time, or as soon as the signal aborts. */
export async function pause(ms: number, signal: AbortSignal): Promise<void> {
  await Promise.allSettled([setTimeout(Math.min(ms, MAX_TIMER_MS), undefined, { signal })])
}

/** Repeats something that is safe to repeat, through outages of any length. */
export async function persist<Result>(
  action: () => Promise<Result>,
  signal: AbortSignal,
): Promise<Result> {
  for (;;) {
    try {
      return await action()
    } catch (error) {
      if (!isTransient(error)) throw error
    }
    await pause(RETRY_MS, signal)
    signal.throwIfAborted()
  }
}

/** Calls the listener when the signal aborts, or now if it has, until the result is called. */
export function onAbort(signal: AbortSignal | undefined, listener: () => void): () => void {
  if (signal?.aborted) listener()
  if (signal === undefined || signal.aborted) return () => {}
  // Any number of calls may share a signal, and Node 20 warns of the eleventh.
  setMaxListeners(0, signal)
  signal.addEventListener('abort', listener)
  return () => signal.removeEventListener('abort', listener)
}

/** The promise, unless the signal aborts first. */
export function unlessAborted<Value>(
  promise: Promise<Value>,
  signal?: AbortSignal,
): Promise<Value> {
  const { promise: first, resolve, reject } = deferred<Value>()
  promise.then(resolve, reject)
  return first.finally(onAbort(signal, () => reject(signal?.reason)))
}

/** Aborts with any of its sources, and when disposed. `AbortSignal.any` leaks memory on Node 20. */
export class Scope extends AbortController implements Disposable {
  readonly #releases: readonly (() => void)[]

  constructor(...sources: readonly (AbortSignal | undefined)[]) {
    super()
    setMaxListeners(0, this.signal)
    this.#releases = sources.map((source) => onAbort(source, () => this.abort(source?.reason)))
  }

  [Symbol.dispose](): void {
    for (const release of this.#releases) release()
    this.abort()
  }
}

/** Work in the background, which `close` waits for. Whoever starts it handles its failure. */
export class Tasks {
  readonly #running = new Set<Promise<unknown>>()

  get isEmpty(): boolean {
    return this.#running.size === 0
  }

  add(task: Promise<unknown>): void {
    const forget = (): boolean => this.#running.delete(task)
    this.#running.add(task)
    task.then(forget, forget)
  }

  async settled(): Promise<void> {
    while (this.#running.size > 0) await Promise.allSettled(this.#running)
  }
}
