/** Short reads for a caller in this process. They count nothing that was not asked for, and have no request. */
import type { KeyValue } from '../engine/key-value.ts'
import { type Readable, select, selectKeys } from '../engine/mvcc/reading.ts'
import { type IoTask, tryAtOnce } from '../tasks/task.ts'
import { checkRevision } from './range.ts'

/**
 * Some keys, or the first `limit` of an interval, at a revision. A key has one character for each byte.
 *
 * @internal
 */
export type Lookup = { readonly revision: number } & (
  | { readonly keys: readonly string[] }
  | {
      readonly from: string
      readonly to: string
      readonly limit: number
      readonly descends: boolean
    }
)

/** The caller decodes all pairs in one go. */
const MAX_BYTES = 2 << 20

/** The pairs that exist, in the order asked for. Null if the read is long, or the revision is not here. */
export function* lookUp(of: Readable, lookup: Lookup): IoTask<KeyValue[] | null> {
  if (checkRevision(of, lookup.revision) !== null) return null
  const selection =
    'keys' in lookup
      ? selectKeys(of, lookup.keys, lookup.revision)
      : tryAtOnce(select(of, { from: lookup.from, to: lookup.to, single: false }, lookup))
  if (selection === null || selection.bytes > MAX_BYTES) return null
  return selection.pairsAtHand() ?? (yield* selection.pairs())
}
