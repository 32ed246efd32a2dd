/** Keys are ordered by their bytes, and a range ends before its `range_end`. */

/** As a key, the first of all; as the end of a range, no end. */
export const ZERO: Uint8Array = Uint8Array.of(0)

/** The first key after this one. */
export function successorOf(key: Uint8Array): Uint8Array {
  return Buffer.concat([key, ZERO])
}

/** The first key after all that have the prefix; without such a key the range has no end. */
export function endOfPrefix(prefix: Uint8Array): Uint8Array {
  const last = prefix.findLastIndex((byte) => byte !== 0xff)
  if (last < 0) return ZERO
  return Uint8Array.from(prefix.subarray(0, last + 1), (byte, at) =>
    at === last ? byte + 1 : byte,
  )
}
