import { NO_REF, type Ref, type Sequence, toSequence } from '../ref.ts'
import { SEGMENT_SLOTS } from '../sizes.ts'
import { type Ancestry, NO_ANCESTRY } from './columns.ts'
import type { Change } from './record.ts'
import { Segment } from './segment.ts'

/**
 * Maximum number of segments that one `reclaim` call rewrites. The limit keeps event loop pauses
 * short.
 */
const SEGMENTS_AT_ONCE = 4

/** An immutable view of the change log, containing changes with sequence numbers below `end`. */
export interface LogView {
  readonly segments: readonly Segment[]
  /** The first sequence number of each segment, in one array for fast binary search. */
  readonly firsts: readonly Sequence[]
  readonly end: Sequence
}

/** The location of a record in the change log. */
export interface Located {
  readonly segment: Segment
  readonly slot: number
}

/**
 * The store's history: every put and delete that has not been compacted, in revision order. Values
 * are stored here, and the key index points to them. The log is divided into copy-on-write
 * segments.
 */
export class ChangeLog implements LogView {
  #owner: object = {}
  #segments: Segment[] = []
  #firsts: Sequence[] = []
  /**
   * True if an immutable view shares `#segments` and `#firsts`, so they must be copied before
   * modification.
   */
  #shared = false
  #end: Sequence = 1
  #allocatedBytes = 0
  #freeBytes = 0
  #releasedBytes = 0
  #writtenBytes = 0
  /**
   * Segments that contain at least 50% garbage and are waiting for {@link reclaim}. Each segment is
   * identified by its first sequence number.
   */
  readonly #reclaimable = new Set<Sequence>()
  readonly #segmentBytes: number

  constructor(segmentBytes: number) {
    this.#segmentBytes = segmentBytes
  }

  /**
   * Builds a change log from segments given in any order. `end` is the next sequence number to
   * assign.
   */
  static of(segments: readonly Segment[], end: Sequence, segmentBytes: number): ChangeLog {
    const log = new ChangeLog(segmentBytes)
    log.#segments = segments.toSorted((a, b) => a.first - b.first)
    log.#firsts = log.#segments.map(({ first }) => first)
    log.#end = end
    for (const segment of segments) {
      log.#allocatedBytes += segment.allocatedBytes
      log.#freeBytes += segment.allocatedBytes - segment.liveBytes
      log.#markReclaimable(segment)
    }
    return log
  }

  /** The sequence number of the next change. */
  get end(): Sequence {
    return this.#end
  }

  get segments(): readonly Segment[] {
    return this.#segments
  }

  get firsts(): readonly Sequence[] {
    return this.#firsts
  }

  /** Total size of all segment buffers. */
  get allocatedBytes(): number {
    return this.#allocatedBytes
  }

  /** The number of allocated bytes that are unused or hold compacted records. */
  get freeBytes(): number {
    return this.#freeBytes
  }

  /**
   * Free space in the last segment. It is included in {@link freeBytes}, but cannot be reclaimed
   * while the segment is being appended to.
   */
  get reservedBytes(): number {
    const tail = this.#segments.at(-1)
    return tail === undefined ? 0 : tail.allocatedBytes - tail.liveBytes
  }

  /**
   * Total size of all segment buffers that the change log has discarded so far. Slow readers may
   * still be keeping some of these buffers in memory.
   */
  get releasedBytes(): number {
    return this.#releasedBytes
  }

  /** Total bytes written to the in-memory change log, including rewritten records. */
  get writtenBytes(): number {
    return this.#writtenBytes
  }

  /** Returns an immutable view of the current change log. */
  freeze(): LogView {
    this.#owner = {}
    this.#shared = true
    return { segments: this.#segments, firsts: this.#firsts, end: this.#end }
  }

  /**
   * Appends a put or delete to the change log. `previous` points to the key's previous version, or
   * is `NO_REF` for a new key.
   */
  append(change: Change, previous: Ref): void {
    const tail = this.#tailFor(change)
    const allocated = tail.allocatedBytes
    const used = tail.usedBytes
    tail.append(this.#end, change, this.#ancestry(previous), this.#segmentBytes)
    this.#allocatedBytes += tail.allocatedBytes - allocated
    this.#freeBytes += tail.allocatedBytes - allocated - (tail.usedBytes - used)
    this.#writtenBytes += tail.usedBytes - used
    this.#end += 1
  }

  /** Returns the location of a key version's record, or null if the version was compacted. */
  locate(ref: Ref): Located | null {
    return locate(this, ref)
  }

  /**
   * Returns the oldest version of a key whose sequence number is at least `from`. The search
   * follows the key's version chain backwards from `newest`.
   */
  oldestFrom(newest: Ref, from: Sequence): Located | null {
    let found: Located | null = null
    for (let ref = newest; ref !== NO_REF && toSequence(ref) >= from;) {
      const next = this.locate(ref)
      if (next === null) break
      found = next
      const jump = next.segment.jump(next.slot)
      const reaches = jump !== NO_REF && toSequence(jump) >= from && this.locate(jump) !== null
      ref = reaches ? jump : next.segment.previous(next.slot)
    }
    return found
  }

  /** Marks a change as compacted. Returns false if it was already marked or removed. */
  markDead(sequence: Sequence): boolean {
    const at = segmentIndex(this.#firsts, sequence)
    const slot = this.#segments[at]?.slotOf(sequence) ?? -1
    if (slot < 0 || this.#segments[at]?.isDead(slot) === true) return false
    const segment = this.#ownSegment(at)
    this.#freeBytes += segment.markDead(slot)
    this.#markReclaimable(segment)
    return true
  }

  /**
   * Frees memory by dropping pointers to key versions that have been compacted. Processes each
   * segment that ends in the sequence number range (from, to].
   */
  dropLinks(from: Sequence, to: Sequence): void {
    const end = segmentIndex(this.#firsts, to)
    for (let at = Math.max(segmentIndex(this.#firsts, from), 0); at < end; at++) {
      const segment = this.#segments[at] as Segment
      if (!segment.columns.hasLinks) continue
      this.#ownArrays()
      this.#segments[at] = segment.withoutLinks(this.#owner)
    }
  }

  #markReclaimable(segment: Segment): void {
    if (segment.deadBytes * 2 >= segment.usedBytes && needsNoFile(segment))
      this.#reclaimable.add(segment.first)
  }

  /** Whether {@link reclaim} has work to do. */
  get hasReclaimable(): boolean {
    // Ignore the last segment, which cannot be rewritten while it is being appended to.
    return this.#reclaimable.size > Number(this.#reclaimable.has(this.#firsts.at(-1) ?? 0))
  }

  /**
   * Frees memory by rewriting a few segments that contain at least 50% garbage. Small adjacent
   * segments are merged at the same time, to keep the number of segments low.
   */
  reclaim(): void {
    let left = SEGMENTS_AT_ONCE
    for (const first of this.#reclaimable) {
      const at = segmentIndex(this.#firsts, first)
      const segment = this.#segments[at]
      if (segment?.first !== first || !needsNoFile(segment)) {
        this.#reclaimable.delete(first)
      } else if (at < this.#segments.length - 1) {
        this.#rewrite(...this.#rangeAround(at))
        left -= 1
      }
      if (left === 0) return
    }
  }

  /**
   * Rewrites a segment without its compacted records. `bytes` holds the segment's record data. Does
   * nothing if the segment is still being appended to or was already replaced.
   */
  rewrite({ first, records }: Segment, bytes: Uint8Array): void {
    const at = segmentIndex(this.#firsts, first)
    if (this.#segments[at]?.records !== records || at === this.#segments.length - 1) return
    records.load(bytes)
    this.#rewrite(...this.#rangeAround(at))
  }

  /**
   * Runs one defragmentation step. Starting at sequence number `from`, finds the next segment with
   * unused space and rewrites it. Returns the `from` value for the next call, or 0 when done.
   */
  defragment(from: Sequence): Sequence {
    const last = this.#segments.length - 1
    for (let at = Math.max(segmentIndex(this.#firsts, from), 0); at < last; at++) {
      const segment = this.#segments[at] as Segment
      if (segment.first < from || isDefragmented(segment)) continue
      const next = this.#firsts[at + 1] ?? 0
      this.#rewrite(...this.#rangeAround(at))
      return next
    }
    return 0
  }

  /**
   * Finds small neighbouring segments that can be merged with the given segment. Returns their
   * start and end positions in the segment list.
   */
  #rangeAround(at: number): [from: number, to: number] {
    const last = this.#segments.length - 1
    let from = at
    let to = at + 1
    let bytes = 0
    let count = 0
    const joins = (index: number): boolean => {
      const segment = this.#segments[index]
      if (segment === undefined || index === last) return false
      if (index !== at && !needsNoFile(segment)) return false
      if (index !== at && !this.#isNarrow(Math.min(from, index), Math.max(to - 1, index)))
        return false
      if (bytes + segment.liveBytes > this.#segmentBytes / 2) return false
      if (count + segment.liveCount > SEGMENT_SLOTS / 2) return false
      bytes += segment.liveBytes
      count += segment.liveCount
      return true
    }
    if (joins(at)) {
      while (joins(from - 1)) from -= 1
      while (joins(to)) to += 1
    }
    return [from, to]
  }

  /**
   * Whether the segments from index `first` to `last` can be merged without overflow. A segment
   * stores sequence numbers and revisions as 32-bit offsets from its first record.
   */
  #isNarrow(first: number, last: number): boolean {
    const { columns } = this.#segments[first] as Segment
    const end = this.#segments[last] as Segment
    return columns.reaches(end.sequenceAt(end.count - 1), end.main(end.count - 1))
  }

  #rewrite(from: number, to: number): void {
    const old = this.#segments.slice(from, to)
    const merged = Segment.merged(old, this.#owner)
    for (const segment of old) {
      this.#reclaimable.delete(segment.first)
      // Free the old segment's buffer if it has been flushed. Readers that still need the segment
      // will read it from disk.
      segment.records.evict()
      this.#allocatedBytes -= segment.allocatedBytes
      this.#releasedBytes += segment.allocatedBytes
      this.#freeBytes -= segment.allocatedBytes - segment.liveBytes
    }
    this.#allocatedBytes += merged?.allocatedBytes ?? 0
    this.#writtenBytes += merged?.usedBytes ?? 0
    this.#ownArrays()
    this.#segments.splice(from, to - from, ...(merged === null ? [] : [merged]))
    this.#firsts.splice(from, to - from, ...(merged === null ? [] : [merged.first]))
  }

  #tailFor(change: Change): Segment {
    const tail = this.#segments[this.#segments.length - 1]
    if (tail?.canFit(this.#end, change, this.#segmentBytes) === true) return tail
    tail?.columns.trim()
    const segment = Segment.startingAt(this.#end, change, this.#owner, this.#segmentBytes)
    this.#allocatedBytes += segment.allocatedBytes
    this.#freeBytes += segment.allocatedBytes
    this.#ownArrays()
    this.#segments.push(segment)
    this.#firsts.push(segment.first)
    return segment
  }

  /**
   * Computes the pointers from a new key version to its older versions. One points to the previous
   * version, and the other skips further back. This structure (a skew-binary list, Myers 1983) lets
   * a lookup reach any version in O(log n) steps.
   */
  #ancestry(previous: Ref): Ancestry {
    const found = previous === NO_REF ? null : this.locate(previous)
    if (found === null) return NO_ANCESTRY
    const { segment, slot } = found
    const span = segment.span(slot)
    const near = span === 0 ? null : this.locate(segment.jump(slot))
    if (near === null || near.segment.span(near.slot) !== span) {
      return { previous, jump: previous, span: 1 }
    }
    return { previous, jump: near.segment.jump(near.slot), span: 2 * span + 1 }
  }

  #ownSegment(at: number): Segment {
    const segment = this.#segments[at] as Segment
    if (segment.owner === this.#owner) return segment
    const copy = segment.copyFor(this.#owner)
    this.#ownArrays()
    this.#segments[at] = copy
    return copy
  }

  #ownArrays(): void {
    if (!this.#shared) return
    this.#segments = this.#segments.slice()
    this.#firsts = this.#firsts.slice()
    this.#shared = false
  }
}

/**
 * Whether a segment's space can be reclaimed without disk I/O. Segments that require I/O are
 * handled by garbage collection, one file at a time.
 */
function needsNoFile({ records, liveCount }: Segment): boolean {
  return records.findExtent() === null || liveCount === 0
}

/** Whether the segment has no reclaimable memory. */
function isDefragmented(segment: Segment): boolean {
  return !needsNoFile(segment) || segment.allocatedBytes === segment.liveBytes
}

/** Returns the location of a key version's record, or null if the version was compacted. */
export function locate(view: LogView, ref: Ref): Located | null {
  const sequence = toSequence(ref)
  const segment = view.segments[segmentIndex(view.firsts, sequence)]
  if (segment === undefined) return null
  const slot = segment.slotOf(sequence)
  return slot < 0 ? null : { segment, slot }
}

/**
 * Returns the latest version of a key whose sequence number is less than `end`. The search follows
 * the key's version chain backwards from `newest`.
 */
export function newestBefore(view: LogView, newest: Ref, end: Sequence): Ref {
  let ref = newest
  while (ref !== NO_REF && toSequence(ref) >= end) {
    const found = locate(view, ref)
    if (found === null) return NO_REF
    const jump = found.segment.jump(found.slot)
    const isBeyond = jump === NO_REF || toSequence(jump) < end
    ref = isBeyond ? found.segment.previous(found.slot) : jump
  }
  return ref
}

/** Visits the changes in [from, to), in order, until `visit` returns false. */
export function forEachChange(
  view: LogView,
  range: { readonly from: Sequence; readonly to: Sequence },
  visit: (segment: Segment, slot: number) => boolean | void,
): void {
  const { segments } = view
  const to = Math.min(range.to, view.end)
  for (let at = Math.max(segmentIndex(view.firsts, range.from), 0); at < segments.length; at++) {
    const segment = segments[at] as Segment
    if (segment.first >= to) return
    const end = segment.slotFrom(to)
    for (let slot = segment.slotFrom(range.from); slot < end; slot++) {
      if (visit(segment, slot) === false) return
    }
  }
}

/** Returns the sequence number of the first change after the given revision. */
export function endOfRevision(view: LogView, main: number): Sequence {
  const { segments } = view
  let low = 0
  let high = segments.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((segments[middle] as Segment).main(0) <= main) low = middle + 1
    else high = middle
  }
  const segment = segments[low - 1]
  if (segment !== undefined) {
    const slot = segment.slotAfterRevision(main)
    if (slot < segment.count) return Math.min(segment.sequenceAt(slot), view.end)
  }
  return Math.min(segments[low]?.first ?? view.end, view.end)
}

/**
 * Returns the index of the last segment that starts at or before `sequence`, or -1 if there is
 * none.
 */
export function segmentIndex(firsts: readonly Sequence[], sequence: Sequence): number {
  let low = 0
  let high = firsts.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((firsts[middle] as Sequence) <= sequence) low = middle + 1
    else high = middle
  }
  return low - 1
}
