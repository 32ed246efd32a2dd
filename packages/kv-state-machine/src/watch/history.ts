/** Plans and fetches windows of the history, and converts their changes to events. */
import { scan } from '../engine/index/tree.ts'
import { type Bounds, type Key, toKey } from '../engine/key.ts'
import { forEachChange, type Located, newestBefore } from '../engine/log/change-log.ts'
import { fetchRecords } from '../engine/log/fetch.ts'
import { RecordList } from '../engine/log/record-list.ts'
import { pairOfChange, readKey, readPair } from '../engine/log/record.ts'
import type { Segment } from '../engine/log/segment.ts'
import type { Store } from '../engine/mvcc/store.ts'
import { isLive, NO_REF, type Sequence, toSequence } from '../engine/ref.ts'
import { BATCH_SIZE } from '../tasks/batch-size.ts'
import type { IoTask } from '../tasks/task.ts'
import type { WatchEvent } from './watch.ts'

/** The changes [from, to), of which a window has as many as its budget allows, and at least one. */
export interface Span {
  readonly from: Sequence
  readonly to: Sequence
  readonly maxChanges: number
  readonly maxBytes: number
}

/** The maximum number of revisions in a batch, as in etcd. */
const MAX_REVISIONS = 1000

/** The first changes of a span. */
export class HistoryWindow extends RecordList {
  /** The span has more changes. */
  isCut = false
  readonly span: Span
  #revisions = 0

  constructor(span: Span) {
    super()
    this.span = span
  }

  /** Adds the next change, and returns whether there was room for it. */
  offer(segment: Segment, slot: number): boolean {
    const { length, span } = this
    const isNewRevision = length === 0 || segment.main(slot) !== this.main(length - 1)
    if (isNewRevision) this.#revisions += 1
    // The rest of a revision is needed anyway, and would take another read.
    const maxBytes = isNewRevision ? span.maxBytes : 2 * span.maxBytes
    this.isCut =
      length >= span.maxChanges || this.bytes >= maxBytes || this.#revisions > MAX_REVISIONS
    if (!this.isCut) this.add(segment, slot)
    return !this.isCut
  }
}

/** The changes of all keys: neighbours in the files. */
export function planAll(store: Store, span: Span): HistoryWindow {
  const window = new HistoryWindow(span)
  forEachChange(store.log, span, (segment, slot) => window.offer(segment, slot))
  return window
}

/** The changes of one key. Each is found in logarithmic time. */
export function planKey(store: Store, key: Key, span: Span): HistoryWindow {
  const window = new HistoryWindow(span)
  for (let next = span.from; ;) {
    const found = store.oldestChange(key, next)
    if (found === null) return window
    const sequence = found.segment.sequenceAt(found.slot)
    if (sequence >= span.to || !window.offer(found.segment, found.slot)) return window
    next = sequence + 1
  }
}

/**
 * The changes of an interval, found by the index and the links between versions. The window is null
 * if the interval has too many keys and changes for that. `steps` is the number of both visited.
 */
export function planInterval(
  store: Store,
  bounds: Bounds,
  span: Span,
): { readonly window: HistoryWindow | null; readonly steps: number } {
  const changes: Located[] = []
  let steps = 0
  const isQuiet = scan(store.root, bounds, (page, slot) => {
    let ref = newestBefore(store.log, page.ref(slot), span.to)
    while (++steps < BATCH_SIZE && toSequence(ref) >= span.from) {
      const found = store.locate(ref)
      // If the compacted revision has changed a key twice, the first change may be gone.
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
  /** The record as of the previous revision, if there is one and it was wanted. */
  previous: Uint8Array | null
}

/** Fetches a window. Previous versions count towards its budget, and so may cut it. */
export function* fetchChanges(
  store: Store,
  window: HistoryWindow,
  wantsPrevious: (key: Key) => boolean,
): IoTask<FetchedChange[]> {
  const changes: FetchedChange[] = []
  const replaced = new RecordList()
  const replacing: FetchedChange[] = []
  for (const record of yield* fetchRecords(window)) {
    if (replaced.bytes >= window.span.maxBytes) {
      window.isCut = true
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
    const previous = wantsPrevious(change.key) ? locatePrevious(store, segment, slot) : null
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
 * The pair as of the previous revision. If the revision changed the key twice, that is not the
 * previous change.
 */
function locatePrevious(store: Store, segment: Segment, slot: number): Located | null {
  const main = segment.main(slot)
  // How much compacted data still exists depends on the progress of sweeping on this node.
  if (main - 1 < store.compactRevision) return null
  for (let ref = segment.previous(slot); ref !== NO_REF;) {
    const found = store.locate(ref)
    if (found === null) return null
    if (found.segment.main(found.slot) < main) return isLive(ref) ? found : null
    ref = found.segment.previous(found.slot)
  }
  return null
}
