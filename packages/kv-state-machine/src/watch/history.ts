/** Reads the history in bounded batches and converts the changes to watch events. */
import { scan } from '../engine/index/tree.ts'
import { type Bounds, type Key, toKey } from '../engine/key.ts'
import { forEachChange, type Located, newestBefore } from '../engine/log/change-log.ts'
import { fetchRecords } from '../engine/log/fetch.ts'
import { RecordList } from '../engine/log/record-list.ts'
import { pairOfChange, readKey, readPair } from '../engine/log/record.ts'
import type { Segment } from '../engine/log/segment.ts'
import type { MvccStore } from '../engine/mvcc/mvcc-store.ts'
import { isLive, NO_REF, type Sequence, toSequence } from '../engine/ref.ts'
import { BATCH_SIZE } from '../tasks/batch-size.ts'
import type { IoTask } from '../tasks/task.ts'
import type { WatchEvent } from './watch.ts'

/**
 * A range of changes [from, to), with limits on how much to read at a time. At least one change is
 * always read.
 */
export interface Span {
  readonly from: Sequence
  readonly to: Sequence
  readonly maxChanges: number
  readonly maxBytes: number
}

/** The maximum number of revisions in a batch, as in etcd. */
const MAX_REVISIONS = 1000

/** A batch of changes to read from the history, limited by count and size. */
export class HistoryWindow extends RecordList {
  /** True if the batch reached a limit before the end of the requested range. */
  isTruncated = false
  readonly span: Span
  #revisions = 0

  constructor(span: Span) {
    super()
    this.span = span
  }

  /** Adds the next change to the batch. Returns false if the batch is full. */
  offer(segment: Segment, slot: number): boolean {
    const { length, span } = this
    const isNewRevision = length === 0 || segment.main(slot) !== this.main(length - 1)
    if (isNewRevision) this.#revisions += 1
    // Double the size limit to finish the current revision. Its events must be delivered together,
    // so stopping partway would only cause an extra read.
    const maxBytes = isNewRevision ? span.maxBytes : 2 * span.maxBytes
    this.isTruncated =
      length >= span.maxChanges || this.bytes >= maxBytes || this.#revisions > MAX_REVISIONS
    if (!this.isTruncated) this.add(segment, slot)
    return !this.isTruncated
  }
}

/** Selects the next batch of changes for all keys, by scanning the change log. */
export function planAll(mvcc: MvccStore, span: Span): HistoryWindow {
  const window = new HistoryWindow(span)
  forEachChange(mvcc.log, span, (segment, slot) => window.offer(segment, slot))
  return window
}

/** Selects the next batch of changes to a single key. Finding each change takes O(log n) time. */
export function planKey(mvcc: MvccStore, key: Key, span: Span): HistoryWindow {
  const window = new HistoryWindow(span)
  for (let next = span.from; ;) {
    const found = mvcc.oldestChange(key, next)
    if (found === null) return window
    const sequence = found.segment.sequenceAt(found.slot)
    if (sequence >= span.to || !window.offer(found.segment, found.slot)) return window
    next = sequence + 1
  }
}

/**
 * Selects the next batch of changes in a key range, using the index. If the range has too many keys
 * or changes, the search is abandoned and the returned `window` is null. `steps` reports how many
 * entries were visited.
 */
export function planInterval(
  mvcc: MvccStore,
  bounds: Bounds,
  span: Span,
): { readonly window: HistoryWindow | null; readonly steps: number } {
  const changes: Located[] = []
  let steps = 0
  const isQuiet = scan(mvcc.root, bounds, (page, slot) => {
    let ref = newestBefore(mvcc.log, page.ref(slot), span.to)
    while (++steps < BATCH_SIZE && toSequence(ref) >= span.from) {
      const found = mvcc.locate(ref)
      // The record may have been compacted. This happens when a transaction wrote the same key
      // twice at exactly the compacted revision.
      if (found === null) break
      changes.push(found)
      ref = found.segment.previous(found.slot)
    }
    return steps < BATCH_SIZE
  })
  if (!isQuiet) return { window: null, steps }
  const window = new HistoryWindow(span)
  changes.sort((a, b) => a.segment.first - b.segment.first || a.slot - b.slot)
  for (const { segment, slot } of changes) if (!window.offer(segment, slot)) break
  return { window, steps }
}

export interface FetchedChange {
  readonly key: Key
  readonly main: number
  readonly sequence: Sequence
  readonly isDelete: boolean
  readonly record: Uint8Array
  /** The key's record at the previous revision, if it exists and was requested. */
  previous: Uint8Array | null
}

/**
 * Loads a batch of changes. Also loads each key's previous value if a watcher requested `prevKv`.
 * The batch is truncated if the previous values exceed the size limit.
 */
export function* fetchChanges(
  mvcc: MvccStore,
  window: HistoryWindow,
  wantsPrevious: (key: Key) => boolean,
): IoTask<FetchedChange[]> {
  const changes: FetchedChange[] = []
  const replaced = new RecordList()
  const replacing: FetchedChange[] = []
  for (const record of yield* fetchRecords(window)) {
    if (replaced.bytes >= window.span.maxBytes) {
      window.isTruncated = true
      break
    }
    const segment = window.segment(changes.length)
    const slot = window.slot(changes.length)
    const change: FetchedChange = {
      key: toKey(readKey(record)),
      main: segment.main(slot),
      sequence: segment.sequenceAt(slot),
      isDelete: segment.isTombstone(slot),
      record,
      previous: null,
    }
    changes.push(change)
    const previous = wantsPrevious(change.key) ? locatePrevious(mvcc, segment, slot) : null
    if (previous === null) continue
    replaced.add(previous.segment, previous.slot)
    replacing.push(change)
  }
  if (replaced.length === 0) return changes
  const records = yield* fetchRecords(replaced)
  for (const [at, change] of replacing.entries()) change.previous = records[at] ?? null
  return changes
}

export function toEvent(
  { isDelete, record, main, previous }: FetchedChange,
  prevKv: boolean,
): WatchEvent {
  return {
    type: isDelete ? 'delete' : 'put',
    kv: pairOfChange(record, main),
    prevKv: prevKv && previous !== null ? readPair(previous) : null,
  }
}

/**
 * Finds the key's version at the previous revision, skipping earlier changes within the same
 * revision.
 */
function locatePrevious(mvcc: MvccStore, segment: Segment, slot: number): Located | null {
  const main = segment.main(slot)
  // Ignore compacted versions even if they are still stored, so that the result does not depend on
  // this member's compaction progress.
  if (main - 1 < mvcc.compactRevision) return null
  for (let ref = segment.previous(slot); ref !== NO_REF;) {
    const found = mvcc.locate(ref)
    if (found === null) return null
    if (found.segment.main(found.slot) < main) return isLive(ref) ? found : null
    ref = found.segment.previous(found.slot)
  }
  return null
}
