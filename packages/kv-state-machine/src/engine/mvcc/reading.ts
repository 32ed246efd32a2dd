/**
 * Reads of a consistent state: the store between changes, or a frozen view. Intervals may contain
 * millions of keys, so they are read in batches.
 */
import { assert } from '@coracle/raft-core'
import { BATCH_SIZE } from '../../tasks/batch-size.ts'
import type { Task } from '../../tasks/task.ts'
import type { Page } from '../index/page.ts'
import { newestOf, rank, type Root, scan } from '../index/tree.ts'
import type { KeyValue } from '../key-value.ts'
import type { Bounds, Key } from '../key.ts'
import {
  endOfRevision,
  locate,
  type Located,
  type LogView,
  newestBefore,
} from '../log/change-log.ts'
import { isLive, NO_REF, type Ref } from '../ref.ts'

export interface Readable {
  readonly root: Root
  readonly log: LogView
  /** The revision of reads that specify none. */
  readonly readRevision: number
  readonly compactRevision: number
}

interface Selection {
  /** Null: the latest. */
  readonly revision: number | null
  readonly limit: number
}

/** The live keys of an interval at a revision, in order, at most `limit`. */
export function* select(
  { root, log }: Readable,
  bounds: Bounds,
  { revision, limit }: Selection,
): Task<Ref[]> {
  const end = revision === null ? Infinity : endOfRevision(log, revision)
  if (bounds.single) {
    const ref = newestBefore(log, newestOf(root, bounds.from)?.ref ?? NO_REF, end)
    return isLive(ref) ? [ref] : []
  }
  const refs: Ref[] = []
  yield* scanned(root, bounds, (page, slot) => {
    const ref = newestBefore(log, page.ref(slot), end)
    if (isLive(ref)) refs.push(ref)
    return refs.length < limit
  })
  return refs
}

/** The keys that exist in an interval, in order. */
export function* keysIn(root: Root, bounds: Bounds): Task<Key[]> {
  const keys: Key[] = []
  yield* scanned(root, bounds, (page, slot) => {
    if (isLive(page.ref(slot))) keys.push(page.key(slot))
    return true
  })
  return keys
}

/** Visits the entries of an interval, in order, until `visit` returns false. */
function* scanned(
  root: Root,
  { from, to }: Bounds,
  visit: (page: Page, slot: number) => boolean,
): Task<void> {
  for (let next = from; ;) {
    let left = BATCH_SIZE
    scan(root, { from: next, to }, (page, slot) => {
      if (!visit(page, slot)) return false
      left -= 1
      if (left === 0) next = `${page.key(slot)}\0`
      return left > 0
    })
    // The scan ended before the batch was full: the interval is complete.
    if (left > 0) return
    yield
  }
}

/** The number of live keys in an interval at a revision (null: the latest). */
export function* count(of: Readable, bounds: Bounds, revision: number | null): Task<number> {
  if (revision !== null && revision < of.readRevision) {
    const refs = yield* select(of, bounds, { revision, limit: Infinity })
    return refs.length
  }
  return countNewest(of.root, bounds)
}

/** The current number of keys in an interval, in logarithmic time. */
export function countNewest(root: Root, { from, to, single }: Bounds): number {
  if (single) return Number(isLive(newestOf(root, from)?.ref ?? NO_REF))
  const below = to === null ? root.live : rank(root, to)
  return Math.max(below - rank(root, from), 0)
}

export function find(log: LogView, ref: Ref): Located {
  const found = locate(log, ref)
  assert(found !== null, 'the log contains every version in the tree')
  return found
}

/** The pair of this version of the key; without the value if `keyOnly`. */
export function pairAt(log: LogView, ref: Ref, keyOnly: boolean): KeyValue {
  const { segment, slot } = find(log, ref)
  return segment.pair(slot, keyOnly)
}
