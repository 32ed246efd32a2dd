/** The sequence number of a change: from 1 on, never reused. */
export type Sequence = number

/**
 * A reference to a version of a key: twice its sequence number in the change log, plus one for a
 * tombstone. So it is known without a lookup whether the key is live. 0 is no version.
 */
export type Ref = number

export const NO_REF: Ref = 0

export function isLive(ref: Ref): boolean {
  return ref !== NO_REF && ref % 2 === 0
}

export function sequenceOf(ref: Ref): Sequence {
  return isLive(ref) ? ref / 2 : (ref - 1) / 2
}
