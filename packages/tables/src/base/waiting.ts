/** Waits, and the signals that end them. */
import { type Clock, onAbort } from '@coracle/etcd-client/carrier'
import { isTransient } from './errors.ts'

/** The client has backed off already; this keeps an immediate failure from spinning. */
export const RETRY_MS = 50
const LOOK_AT_CLOCK_MS = 60_000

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

/** Repeats something that is safe to repeat, through outages of any length. */
export async function persist<Result>(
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

/** Resolves when the wall clock, which may be set meanwhile, has reached the date, or the signal aborts. */
export async function sleepUntil(clock: Clock, date: number, signal: AbortSignal): Promise<void> {
  while (clock.date() < date && !signal.aborted)
    await clock.sleep(Math.min(Math.ceil(date - clock.date()), LOOK_AT_CLOCK_MS), signal)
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

/** As `Promise.all`, but after a failure it waits for the others too. */
export async function settleAll(work: readonly Promise<unknown>[]): Promise<void> {
  for (const each of await Promise.allSettled(work))
    if (each.status === 'rejected') throw each.reason
}

/** Resolves when the signal aborts. */
export function whenAborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => onAbort(signal, resolve))
}

/** Aborts with any of its sources, and when disposed. `AbortSignal.any` leaks memory on Node 20. */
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
