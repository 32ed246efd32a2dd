/**
 * Timer and cancellation helpers for all packages that depend on raft-core. The client libraries do
 * not, and use the equivalents in `@coracle/etcd-client/internal`.
 */
import { type Environment, runAfter } from './environment.ts'

/** Resolves with true after the delay, or with false as soon as the signal aborts. */
export function sleep(timers: Environment, ms: number, signal?: AbortSignal): Promise<boolean> {
  return new Promise((resolve) => {
    if (signal?.aborted) return resolve(false)
    const wake = (): void => {
      stopTimer()
      stopListening()
      resolve(!signal?.aborted)
    }
    const stopTimer = runAfter(timers, ms, wake)
    const stopListening = onAbort(signal, wake)
  })
}

/** Resolves in a later event-loop iteration, so that timers and I/O can run first. */
export function nextTurn(environment: Pick<Environment, 'schedule'>): Promise<void> {
  return new Promise((resolve) => environment.schedule(resolve))
}

/**
 * Waits for `work`, or rejects with the abort reason if the signal aborts first. Using
 * `Promise.race` with a shared abort promise would leak memory, because that promise would keep
 * every result alive.
 */
export function unlessAborted<Value>(work: Promise<Value>, signal?: AbortSignal): Promise<Value> {
  if (!signal) return work
  return new Promise((resolve, reject) => {
    work.finally(onAbort(signal, () => reject(signal.reason))).then(resolve, reject)
  })
}

/**
 * An AbortController that also aborts when any source signal aborts, or when it is disposed. Once
 * aborted, it is no longer referenced by its sources.
 *
 * Replaces `AbortSignal.any`, which leaks memory if a source is long-lived: up to 2.6 kB per call
 * on Node.js 20, and 1.1 kB on Node.js 24 if the result still has a listener.
 */
export class AbortScope extends AbortController implements Disposable {
  readonly #unlinks: (() => void)[] = []

  constructor(...sources: readonly (AbortSignal | undefined)[]) {
    super()
    const follow = (): void => this.abort(sources.find((source) => source?.aborted)?.reason)
    for (const source of sources)
      if (!this.signal.aborted) this.#unlinks.push(onAbort(source, follow))
  }

  override abort(reason?: unknown): void {
    for (const unlink of this.#unlinks.splice(0)) unlink()
    super.abort(reason)
  }

  [Symbol.dispose](): void {
    this.abort()
  }
}

/** Waiters share one listener per signal, because Node searches its list of listeners on every change. */
const listenersBySignal = new WeakMap<AbortSignal, AbortListeners>()

class AbortListeners extends Set<() => void> {
  readonly dispatch = (): void => {
    for (const listener of this) listener()
  }
}

function doNothing(): void {}

/**
 * Calls `listener` on abort, or immediately if already aborted. Returns an unsubscribe function. Use it
 * for every signal that a caller passes in.
 */
export function onAbort(signal: AbortSignal | undefined, listener: () => void): () => void {
  if (signal?.aborted) listener()
  if (!signal || signal.aborted) return doNothing
  const listeners = listenersBySignal.get(signal) ?? new AbortListeners()
  if (listeners.size === 0) {
    listenersBySignal.set(signal, listeners)
    signal.addEventListener('abort', listeners.dispatch)
  }
  listeners.add(listener)
  return () => {
    listeners.delete(listener)
    if (listeners.size === 0) signal.removeEventListener('abort', listeners.dispatch)
  }
}
