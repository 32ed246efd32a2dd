/**
 * Fast path for small in-process reads. Skips building a range request and counting total matches.
 */
import type { KeyValue } from '../engine/key-value.ts'
import { type Readable, select, selectKeys } from '../engine/mvcc/reading.ts'
import { type IoTask, tryWithoutYielding } from '../tasks/task.ts'
import { checkRevision } from './range.ts'

/**
 * A request to read either a list of keys or the first `limit` keys of a range, at a given
 * revision. Keys are latin1 strings for `lookUp`, and Unicode strings otherwise.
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

/**
 * The maximum result size in bytes. The caller decodes the result synchronously, so a larger result
 * would block the event loop.
 */
export const MAX_LOOKUP_BYTES: number = 2 << 20

/**
 * Returns matching key-value pairs in the requested order, or null if the read is too large or the
 * revision is unavailable.
 */
export function* lookUp(of: Readable, lookup: Lookup): IoTask<KeyValue[] | null> {
  if (checkRevision(of, lookup.revision) !== null) return null
  const selection =
    'keys' in lookup
      ? selectKeys(of, lookup.keys, lookup.revision)
      : tryWithoutYielding(select(of, { from: lookup.from, to: lookup.to, single: false }, lookup))
  if (selection === null || selection.bytes > MAX_LOOKUP_BYTES) return null
  return selection.pairsIfInMemory() ?? (yield* selection.pairs())
}
