/** The options that lists of rows have in common. */
import { checkLimit, checkType } from '../base/checks.ts'
import type { ScanOptions } from '../commit/snapshot.ts'
import { narrow, type Range, successor } from '../format/keys.ts'
import type { ListOptions } from './definition.ts'

export const LIST_OPTIONS: readonly string[] = ['from', 'to', 'after', 'limit', 'reverse']

export interface Listing extends ScanOptions {
  readonly range: Range
}

/** Applies the options to a range. The functions give the stored keys for bounds and for the cursor. */
export function planListing<Bound, Cursor>(
  whole: Range,
  { from, to, after, limit = Infinity, reverse = false }: ListOptions<Bound, Cursor>,
  locate: { bound(bound: Bound): string; cursor(cursor: Cursor): string },
): Listing {
  checkLimit('limit', limit, 0)
  checkType('reverse', reverse, 'boolean')
  let range = whole
  if (from !== undefined) range = narrow(range, { from: locate.bound(from) })
  if (to !== undefined) range = narrow(range, { to: locate.bound(to) })
  if (after !== undefined) range = skipPast(range, locate.cursor(after), reverse)
  return { range, limit, reverse }
}

/** What is left of the range after a key, in the direction of the list. */
export function skipPast(range: Range, key: string, reverse: boolean): Range {
  return narrow(range, reverse ? { to: key } : { from: successor(key) })
}
