/** Reads the history for watchers: the changes of an interval in order, converted to events. */
import type { KeyValue } from '../commands/types.ts'
import type { WatchEvent } from './watch.ts'
import { forEachChange } from '../engine/log/change-log.ts'
import type { Bounds, Key } from '../engine/key.ts'
import { isLive, NO_REF, type Sequence } from '../engine/ref.ts'
import type { Segment } from '../engine/log/segment.ts'
import type { Store } from '../engine/mvcc/store.ts'

type Visit = (segment: Segment, slot: number) => boolean

/**
 * Visits the changes in [from, to) until `visit` returns false: for a single key only its own
 * changes, found directly; for an interval all changes, which the caller must filter.
 */
export function visitChanges(
  store: Store,
  range: { readonly bounds: Bounds; readonly from: Sequence; readonly to: Sequence },
  visit: Visit,
): void {
  const { bounds, from, to } = range
  if (!bounds.single) return forEachChange(store.log, { from, to }, visit)
  for (let next = from; ;) {
    const found = store.oldestChange(bounds.from, next)
    if (found === null) return
    const sequence = found.segment.sequenceAt(found.slot)
    if (sequence >= to || !visit(found.segment, found.slot)) return
    next = sequence + 1
  }
}

export function isWithin(key: Key, bounds: Bounds): boolean {
  return bounds.single
    ? key === bounds.from
    : key >= bounds.from && (bounds.to === null || key < bounds.to)
}

export function eventOf(
  store: Store,
  at: { readonly segment: Segment; readonly slot: number },
  prevKv: boolean,
): WatchEvent {
  const { segment, slot } = at
  return {
    type: segment.isTombstone(slot) ? 'delete' : 'put',
    kv: segment.pair(slot, false),
    prevKv: prevKv ? previousOf(store, segment, slot) : null,
  }
}

/**
 * The pair as of the previous revision. If the revision changed the key twice, that is not the
 * previous change.
 */
function previousOf(store: Store, segment: Segment, slot: number): KeyValue | null {
  const main = segment.main(slot)
  // How much compacted data still exists depends on the progress of sweeping on this node.
  if (main - 1 < store.compactRevision) return null
  for (let ref = segment.previous(slot); ref !== NO_REF;) {
    const found = store.locate(ref)
    if (found === null) return null
    if (found.segment.main(found.slot) < main)
      return isLive(ref) ? found.segment.pair(found.slot, false) : null
    ref = found.segment.previous(found.slot)
  }
  return null
}
