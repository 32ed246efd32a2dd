/** The sequence number of a change: from 1 on, below 2^52, never reused. */
export type Sequence = number

/**
 * A reference to a version of a key: twice its sequence number in the change log, plus one for a
 * tombstone. So it is known without a lookup whether the key is live. 0 is no version.
 */
export type Ref = number

export const NO_REF: Ref = 0

export function isLive(ref: Ref): boolean {
  // The lowest bit is exact for all safe integers.
  return ref !== NO_REF && (ref & 1) === 0
}

export function toSequence(ref: Ref): Sequence {
  return Math.floor(ref / 2)
}
