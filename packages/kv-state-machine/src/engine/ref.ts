/** A change's sequence number, in [1, 2^52). Never reused. */
export type Sequence = number

/**
 * A reference to a key version: its sequence number shifted left by one, with a tombstone flag in
 * the low bit so that liveness checks need no lookup. 0 means no version.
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
