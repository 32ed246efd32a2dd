/**
 * The position of a change in the change log. Sequence numbers start at 1, stay below 2^52 and are
 * never reused.
 */
export type Sequence = number

/**
 * A pointer to a log record, or 0 for none. It is encoded as `2 * sequence`, plus 1 if the record
 * is a tombstone. Deleted keys can therefore be recognized without reading the log.
 */
export type Ref = number

export const NO_REF: Ref = 0

export function isLive(ref: Ref): boolean {
  // The `&` operator truncates to 32 bits, which is safe here because only the lowest bit is
  // tested.
  return ref !== NO_REF && (ref & 1) === 0
}

export function toSequence(ref: Ref): Sequence {
  return Math.floor(ref / 2)
}
