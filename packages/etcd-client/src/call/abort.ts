/** Cancellation. */

/** One listener on each signal serves all its calls: Node warns of more than ten. */
const audiences = new WeakMap<AbortSignal, Audience>()

class Audience extends Set<() => void> {
  handleEvent(): void {
    for (const listener of this) listener()
  }
}

/** Calls `listener` when the signal aborts, or now if it has, unless the returned function is called. */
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
 * Iterations whose `return` ends a pending `next` by aborting `left`. A plain generator would first
 * wait for its next item, which may never come.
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
