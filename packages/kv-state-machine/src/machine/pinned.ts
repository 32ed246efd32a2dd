/** Releases pins automatically for public APIs that do not require an explicit close. */
import type { Unpin } from '../engine/log/pins.ts'

/** Fallback for callers that abandon a reader. The server always releases its pins explicitly. */
const dropped = new FinalizationRegistry<Unpin>((unpin) => unpin())

/** Wraps `unpin` so that it also runs if `reader` is garbage-collected. */
export function unpinIfDropped(reader: object, unpin: Unpin): Unpin {
  dropped.register(reader, unpin, unpin)
  return () => {
    dropped.unregister(unpin)
    unpin()
  }
}

/**
 * Wraps a single-use iterable to release its pin when iteration completes, fails or is abandoned.
 */
export function pinnedUntilRead<Item>(
  items: AsyncIterable<Item>,
  unpinItems: Unpin,
): AsyncIterable<Item> {
  async function* read(): AsyncGenerator<Item, void, undefined> {
    try {
      yield* items
    } finally {
      unpin()
    }
  }
  const reading = read()
  const unpin = unpinIfDropped(reading, unpinItems)
  return {
    [Symbol.asyncIterator]: () => ({
      next: () => reading.next(),
      // Unpin here too, because `finally` does not run in a generator that never started.
      return: () => reading.return().finally(unpin),
    }),
  }
}
