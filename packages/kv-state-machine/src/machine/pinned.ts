/**
 * Helpers that unpin files automatically, so that callers of the public API do not have to close
 * their readers.
 */
import type { Unpin } from '../engine/log/pins.ts'

/**
 * Releases the files of readers that are garbage-collected without being closed. The server always
 * closes its readers and does not rely on this fallback.
 */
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
 * Wraps a single-use iterable so that `unpinItems` is called when iteration completes, fails or is
 * abandoned.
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
