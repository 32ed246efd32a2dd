const unread = new FinalizationRegistry<() => void>((release) => release())

/** Calls `release` when the object is garbage, and returns the object. */
export function heldFor<Reader extends object>(reader: Reader, release: () => void): Reader {
  unread.register(reader, release)
  return reader
}

/**
 * The same items, to be read once. Calls `release` when they were read or the reader has given up,
 * or, if they are never read, when they are garbage.
 */
export function holding<Item>(
  items: AsyncIterable<Item>,
  release: () => void,
): AsyncIterable<Item> {
  async function* read(): AsyncGenerator<Item, void, undefined> {
    try {
      yield* items
    } finally {
      release()
    }
  }
  const held: AsyncIterable<Item> = {
    [Symbol.asyncIterator]() {
      unread.unregister(release)
      return read()
    },
  }
  unread.register(held, release, release)
  return held
}
