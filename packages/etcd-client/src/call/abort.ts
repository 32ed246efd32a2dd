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
