/** Seeded randomness: the same seed gives the same faults in the same order. */
export interface Random {
  /** Returns a number in [0, 1). */
  next(): number
  /** Returns an integer in [from, to). */
  between(from: number, to: number): number
  pick<Item>(items: readonly Item[]): Item
  /** The items in random order. */
  shuffled<Item>(items: readonly Item[]): readonly Item[]
}

/** Creates a seeded Mulberry32 random number generator. */
export function randomFrom(seed: number): Random {
  let state = seed >>> 0
  const next = (): number => {
    state = (state + 0x6d2b79f5) >>> 0
    let mixed = Math.imul(state ^ (state >>> 15), state | 1)
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61)
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32
  }
  const between = (from: number, to: number): number => from + Math.floor(next() * (to - from))
  return {
    next,
    between,
    pick<Item>(items: readonly Item[]): Item {
      if (items.length === 0) throw new RangeError('cannot pick from an empty list')
      return items[between(0, items.length)] as Item
    },
    shuffled: (items) =>
      items
        .map((item) => ({ item, place: next() }))
        .sort((a, b) => a.place - b.place)
        .map(({ item }) => item),
  }
}
