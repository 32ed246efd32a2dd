/** AbortSignal helpers. */

/** Calls share one listener per signal, to avoid Node's MaxListenersExceededWarning. */
const audiences = new WeakMap<AbortSignal, Audience>()

class Audience extends Set<() => void> {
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
  const audience = audiences.get(signal) ?? new Audience()
  if (audience.size === 0) {
    audiences.set(signal, audience)
    signal.addEventListener('abort', audience)
  }
  audience.add(listener)
  return () => {
    audience.delete(listener)
    if (audience.size === 0) signal.removeEventListener('abort', audience)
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
