import type { KeyRange } from '@coracle/console/api'
import { intervalOf } from '@coracle/etcd-client/internal'
import { parseKey } from './key-text.ts'

/** The range end that denotes an unbounded range. */
export const NO_END: Buffer = Buffer.of(0)

/**
 * Restricts `range` to keys that have `prefix` and sort at or after `start`. Returns null if the
 * intersection is empty.
 */
export function intersect(
  prefix: Uint8Array,
  range: KeyRange = {},
  start: Uint8Array = prefix,
): { readonly from: Uint8Array; readonly to: Uint8Array } | null {
  const first = parseKey(range.from ?? '')
  const from = first.compare(start) > 0 ? first : start
  const [to] = [intervalOf({ prefix }).range_end, range.to ? parseKey(range.to) : NO_END]
    .filter((end) => !NO_END.equals(end))
    .sort((a, b) => Buffer.compare(a, b))
  if (to === undefined) return { from, to: NO_END }
  return Buffer.compare(from, to) < 0 ? { from, to } : null
}
