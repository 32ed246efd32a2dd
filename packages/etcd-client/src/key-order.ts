/** Key ordering helpers. Keys sort bytewise, and `range_end` is exclusive. */

/** The smallest key. As a `range_end`, it means that the range is unbounded. */
export const ZERO: Uint8Array = Uint8Array.of(0)

/** Returns the smallest key greater than `key`. */
export function successorOf(key: Uint8Array): Uint8Array {
  return Buffer.concat([key, ZERO])
}

/** Returns the exclusive upper bound of a prefix range, or `ZERO` if it is unbounded. */
export function endOfPrefix(prefix: Uint8Array): Uint8Array {
  const last = prefix.findLastIndex((byte) => byte !== 0xff)
  if (last < 0) return ZERO
  return Uint8Array.from(prefix.subarray(0, last + 1), (byte, at) =>
    at === last ? byte + 1 : byte,
  )
}
