/** AbortSignal helpers. */

/** Calls share one listener per signal, to avoid Node's MaxListenersExceededWarning. */
const listenersBySignal = new WeakMap<AbortSignal, AbortListeners>()

class AbortListeners extends Set<() => void> {
  handleEvent(): void {
    for (const listener of this) listener()
  }
}

/**
 * Calls `listener` on abort, or immediately if already aborted. Returns an unsubscribe function.
 */
export function onAbort(signal: AbortSignal | undefined, listener: () => void): () => void {
  if (signal?.aborted) listener()
  if (!signal || signal.aborted) return () => {}
  const listeners = listenersBySignal.get(signal) ?? new AbortListeners()
  if (listeners.size === 0) {
    listenersBySignal.set(signal, listeners)
    signal.addEventListener('abort', listeners)
  }
  listeners.add(listener)
  return () => {
    listeners.delete(listener)
    if (listeners.size === 0) signal.removeEventListener('abort', listeners)
  }
}

/** Resolves when the signal aborts. */
export function whenAborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => onAbort(signal, resolve))
}

/** Waits for `work`, or rejects with the abort reason if the signal aborts first. */
export function unlessAborted<Value>(work: Promise<Value>, signal?: AbortSignal): Promise<Value> {
  let stopListening: (() => void) | undefined
  return new Promise<Value>((resolve, reject) => {
    work.then(resolve, reject)
    stopListening = onAbort(signal, () => reject(signal?.reason))
  }).finally(stopListening)
}

/**
 * An AbortController that also aborts when any source signal aborts, or when it is disposed. Same
 * as raft-core's `AbortScope`, which the client libraries cannot import.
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

/**
 * Creates an async iterable whose `return()` interrupts a pending `next()` by aborting `left`. A
 * plain generator would block until its next item, possibly forever.
 */
export function interruptible<Item>(
  generate: (left: AbortSignal) => AsyncGenerator<Item, void>,
): AsyncIterable<Item> {
  return {
    [Symbol.asyncIterator]() {
      const left = new AbortController()
      const items = generate(left.signal)
      const finish = items.return.bind(items)
      items.return = (value) => {
        left.abort()
        return finish(value)
      }
      return items
    },
  }
}
