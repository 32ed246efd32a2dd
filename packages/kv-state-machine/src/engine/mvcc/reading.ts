/**
 * Plans reads of a consistent state, the store between changes or a frozen view, from the index and
 * the columns alone. Intervals may contain millions of keys, so they are visited in batches.
 */
import { BATCH_SIZE } from '../../tasks/batch-size.ts'
import type { Task } from '../../tasks/task.ts'
import type { Page } from '../index/page.ts'
import { findNewest, findPage, rank, type Root, scanPages } from '../index/tree.ts'
import type { Bounds, Key } from '../key.ts'
import { endOfRevision, newestBefore } from '../log/change-log.ts'
import type { Pins } from '../log/pins.ts'
import { isLive, NO_REF, type Sequence, toSequence } from '../ref.ts'
import { KeyList, type KeySource } from './key-list.ts'
import { Selection } from './selection.ts'

export interface Readable extends KeySource {
  readonly root: Root
  readonly pins: Pins
  readonly compactRevision: number
}

interface Wanted {
  /** Null: the latest. */
  readonly revision: number | null
  readonly limit: number
  /** Keys or heads will be read from the selection. */
  readonly hasEntries?: boolean
  /** The greatest key comes first. */
  readonly descends?: boolean
}

/** The live keys of an interval at a revision, in order, at most `limit`. */
export function* select(
  { root, log, pins }: Readable,
  bounds: Bounds,
  { revision, limit, hasEntries = false, descends = false }: Wanted,
): Task<Selection> {
  const end = revision === null ? Infinity : endOfRevision(log, revision)
  const selection = new Selection(pins, hasEntries)
  if (bounds.single) {
    addKey(selection, { root, log }, bounds.from, end)
    return selection
  }
  yield* scanned(root, bounds, { end, descends }, (page, slot) => {
    selection.addVersion(log, page, slot, end)
    return selection.length < limit
  })
  return selection
}

/** Those of a few keys that are live at a revision, in the given order. */
export function selectKeys(of: Readable, keys: readonly Key[], revision: number): Selection {
  const end = revision === of.readRevision ? Infinity : endOfRevision(of.log, revision)
  const selection = new Selection(of.pins, false)
  for (const key of keys) addKey(selection, of, key, end)
  return selection
}

function addKey(
  selection: Selection,
  { root, log }: Pick<Readable, 'root' | 'log'>,
  key: Key,
  end: Sequence,
): void {
  const page = findPage(root, key)
  const slot = page.find(key)
  if (slot >= 0) selection.addVersion(log, page, slot, end)
}

/** The keys that exist in an interval, in order. */
export function* keysIn(root: Root, bounds: Bounds): Task<Key[]> {
  const keys: Key[] = []
  yield* scanned(root, bounds, { end: Infinity, descends: false }, (page, slot) => {
    if (isLive(page.ref(slot))) keys.push(page.key(slot))
    return true
  })
  return keys
}

/** The keys that exist in an interval now, in order, at most `limit`. */
export function* listKeys(of: Readable, bounds: Bounds, limit: number): Task<KeyList> {
  const keys = new KeyList(of)
  yield* scannedPages(of.root, bounds, (page, from, to) => {
    if (page.live === 0) return 1
    if (keys.length + to - from <= limit) keys.addNewest(page, from, to)
    else
      for (let slot = from; slot < to && keys.length < limit; slot++)
        keys.addNewest(page, slot, slot + 1)
    if (keys.length === limit) return null
    return 1
  })
  return keys
}

/** The number of live keys in an interval at a revision (null: the latest). */
export function* count(of: Readable, bounds: Bounds, revision: number | null): Task<number> {
  const { root, log } = of
  if (revision === null || revision >= of.readRevision) return countNewest(root, bounds)
  const end = endOfRevision(log, revision)
  let total = 0
  // Only the pages in which a key was created or deleted since are visited key by key.
  yield* scannedPages(root, bounds, (page, from, to) => {
    if (isStable(page, end) && to - from === page.count) {
      total += page.live
      return 1
    }
    for (let slot = from; slot < to; slot++)
      total += Number(isLive(newestBefore(log, page.ref(slot), end)))
    return to - from
  })
  return total
}

/** The current number of keys in an interval, in logarithmic time. */
export function countNewest(root: Root, { from, to, single }: Bounds): number {
  if (single) return Number(isLive(findNewest(root, from)?.ref ?? NO_REF))
  const below = to === null ? root.live : rank(root, to)
  return Math.max(below - rank(root, from), 0)
}

/** Whether the keys of a page that exist now are those that existed before the change `end`. */
function isStable(page: Page, end: Sequence): boolean {
  return toSequence(page.stableSince) < end
}

/**
 * Visits the entries of an interval, in order, until `visit` returns false. Of a page in which no key
 * existed before the change `end`, it visits only the entry that comes last: so the page still counts
 * towards a batch, and the next batch can begin after it.
 */
function* scanned(
  root: Root,
  bounds: Bounds,
  { end, descends }: { readonly end: Sequence; readonly descends: boolean },
  visit: (page: Page, slot: number) => boolean,
): Task<void> {
  for (let rest = bounds; ;) {
    let left = BATCH_SIZE
    const visitPage = (page: Page, from: number, to: number): boolean => {
      const skipped = page.live === 0 && isStable(page, end) ? to - from - 1 : 0
      for (let step = skipped; step < to - from && left > 0; step++) {
        const slot = descends ? to - 1 - step : from + step
        if (!visit(page, slot)) return false
        left -= 1
        if (left > 0) continue
        rest = descends ? { ...rest, to: page.key(slot) } : { ...rest, from: `${page.key(slot)}\0` }
      }
      return left > 0
    }
    scanPages(root, rest, visitPage, descends)
    // The scan ended before the batch was full: the interval is complete.
    if (left > 0) return
    yield
  }
}

/** The same, ascending and a page at a time. `visit` returns its cost, in keys, or null to end the scan. */
function* scannedPages(
  root: Root,
  bounds: Bounds,
  visit: (page: Page, from: number, to: number) => number | null,
): Task<void> {
  for (let next = bounds.from; ;) {
    let left = BATCH_SIZE
    scanPages(root, { from: next, to: bounds.to }, (page, from, to) => {
      const cost = visit(page, from, to)
      if (cost === null) return false
      left -= cost
      if (left <= 0) next = `${page.key(to - 1)}\0`
      return left > 0
    })
    // The scan ended before the batch was full: the interval is complete.
    if (left > 0) return
    yield
  }
}
