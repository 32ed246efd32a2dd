/** Promise and retry helpers. */
import type { Clock } from '@coracle/etcd-client/internal'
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
export function retryTransient<Result>(
  clock: Clock,
  action: () => Promise<Result>,
  signal: AbortSignal,
): Promise<Result> {
  return clock.retry(action, isTransient, RETRY_MS, signal)
}

/** Sleeps until a wall-clock time or until the signal aborts. Tolerates clock adjustments. */
export async function sleepUntil(clock: Clock, date: number, signal: AbortSignal): Promise<void> {
  while (clock.date() < date && !signal.aborted)
    await clock.sleep(Math.min(Math.ceil(date - clock.date()), CLOCK_POLL_MS), signal)
}

/** Like `Promise.all`, but waits for every promise to settle before rejecting. */
export async function settleAll(work: readonly Promise<unknown>[]): Promise<void> {
  for (const each of await Promise.allSettled(work))
    if (each.status === 'rejected') throw each.reason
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
