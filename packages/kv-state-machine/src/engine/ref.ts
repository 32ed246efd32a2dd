/** A change's sequence number, in [1, 2^52). Never reused. */
export type Sequence = number

/**
 * A reference to a key version, or 0 for no version. The value is the sequence number times two,
 * plus one for a tombstone, so tombstones can be recognized without a lookup.
 */
export type Ref = number

export const NO_REF: Ref = 0

export function isLive(ref: Ref): boolean {
  // Truncation to 32 bits preserves the low bit of any safe integer.
  return ref !== NO_REF && (ref & 1) === 0
}

export function toSequence(ref: Ref): Sequence {
  return Math.floor(ref / 2)
}
