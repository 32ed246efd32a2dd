/** Promise, retry and cancellation helpers. */
import { type Clock, onAbort } from '@coracle/etcd-client/carrier'
import { isTransient } from './errors.ts'

/**
 * Delay between retries. A short, fixed delay is enough, because the client applies its own
 * backoff.
 */
export const RETRY_MS = 50
const CLOCK_POLL_MS = 60_000

export interface Deferred<Value> {
  readonly promise: Promise<Value>
  readonly resolve: (value: Value) => void
  readonly reject: (reason: unknown) => void
}

/** Polyfill for `Promise.withResolvers`, which Node 20 lacks. */
export function deferred<Value = void>(): Deferred<Value> {
  let resolve!: (value: Value) => void
  let reject!: (reason: unknown) => void
  const promise = new Promise<Value>((...settlers) => ([resolve, reject] = settlers))
  return { promise, resolve, reject }
}

/** Retries an idempotent operation on transient errors until the signal aborts. */
export async function retryTransient<Result>(
  clock: Clock,
  action: () => Promise<Result>,
  signal: AbortSignal,
): Promise<Result> {
  for (;;) {
    try {
      return await action()
    } catch (error) {
      if (!isTransient(error)) throw error
    }
    await clock.sleep(RETRY_MS, signal)
    signal.throwIfAborted()
  }
}

/** Sleeps until a wall-clock time or until the signal aborts. Tolerates clock adjustments. */
export async function sleepUntil(clock: Clock, date: number, signal: AbortSignal): Promise<void> {
  while (clock.date() < date && !signal.aborted)
    await clock.sleep(Math.min(Math.ceil(date - clock.date()), CLOCK_POLL_MS), signal)
}

/** Races a promise against an abort signal. */
export function unlessAborted<Value>(
  promise: Promise<Value>,
  signal?: AbortSignal,
): Promise<Value> {
  const { promise: first, resolve, reject } = deferred<Value>()
  promise.then(resolve, reject)
  return first.finally(onAbort(signal, () => reject(signal?.reason)))
}

/** Like `Promise.all`, but waits for every promise to settle before rejecting. */
export async function settleAll(work: readonly Promise<unknown>[]): Promise<void> {
  for (const each of await Promise.allSettled(work))
    if (each.status === 'rejected') throw each.reason
}

/** Resolves when the signal aborts. */
export function whenAborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => onAbort(signal, resolve))
}

/**
 * An AbortController that aborts when any of the given signals aborts, or when it is disposed. Used
 * instead of `AbortSignal.any`, which leaks memory on Node 20.
 */
export class Scope extends AbortController implements Disposable {
  readonly #releases: readonly (() => void)[]

  constructor(...sources: readonly (AbortSignal | undefined)[]) {
    super()
    this.#releases = sources.map((source) => onAbort(source, () => this.abort(source?.reason)))
  }

  [Symbol.dispose](): void {
    for (const release of this.#releases) release()
    this.abort()
  }
}

/**
 * Tracks background tasks so that `close` can await them. Callers must handle task errors
 * themselves.
 */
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
