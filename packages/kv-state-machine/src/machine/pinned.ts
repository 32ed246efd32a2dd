/** Pins whose end the caller of a released interface does not announce. */
import type { Unpin } from '../engine/log/pins.ts'

/** A net for callers that drop what they were given. The server never relies on it. */
const dropped = new FinalizationRegistry<Unpin>((unpin) => unpin())

/** Returns `unpin`, which is also called if `reader` becomes garbage first. */
export function unpinIfDropped(reader: object, unpin: Unpin): Unpin {
  dropped.register(reader, unpin, unpin)
  return () => {
    dropped.unregister(unpin)
    unpin()
  }
}

/** The same items, to be read once. Unpins at their end, at an error, and when the reader gives up. */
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
      // A generator that has not started skips its `finally`.
      return: () => reading.return().finally(unpin),
    }),
  }
}
