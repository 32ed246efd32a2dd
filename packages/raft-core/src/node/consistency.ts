import type { LogIndex } from '../types.ts'

/**
 * Read consistency levels, from most to least expensive.
 *
 * - `linearizable`: reflects every write acknowledged by any node before the read started.
 * - `maxLagMs`: bounded staleness. Reflects every write acknowledged at least this many
 *   milliseconds ago, measured on this node's clock. Contacts the leader only if no other read on
 *   this node did so within that time.
 * - `atLeast`: reflects every write up to this index, without contacting the leader. Pass the index
 *   of your last proposal for read-your-writes consistency, or the index of your last read (on any
 *   node) for monotonic reads.
 */
export type Consistency =
  | 'linearizable'
  | { readonly maxLagMs: number }
  | { readonly atLeast: LogIndex }

/** Returns a RangeError if the consistency level is invalid, otherwise null. */
export function validateConsistency(consistency: Consistency): RangeError | null {
  if (consistency === 'linearizable') return null
  if (typeof consistency === 'object' && consistency !== null) {
    if (hasMinimumIndex(consistency)) {
      if (Number.isSafeInteger(consistency.atLeast) && consistency.atLeast >= 0) return null
    } else if (consistency.maxLagMs >= 0) return null
  }
  return new RangeError(
    "consistency must be 'linearizable', { maxLagMs } or { atLeast }, with a non-negative number",
  )
}

export function hasMinimumIndex(
  consistency: Exclude<Consistency, 'linearizable'>,
): consistency is { readonly atLeast: LogIndex } {
  return 'atLeast' in consistency && consistency.atLeast !== undefined
}
