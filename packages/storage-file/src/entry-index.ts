import type { Entry, LogIndex } from '@coracle/raft-core'

/** A record's location in the write-ahead log. */
export interface RecordExtent {
  /** The segment number. */
  readonly segment: number
  /** Byte offset within the segment. */
  readonly at: number
  readonly length: number
}

/** The location of a record that contains at least the entries [from, to). */
export interface EntriesExtent extends RecordExtent {
  readonly from: LogIndex
  readonly to: LogIndex
}

const FIRST_CAPACITY = 1_024

/**
 * Maps log indexes to WAL records. Each record's first index and location are stored in typed
 * arrays, because there can be hundreds of thousands of records.
 *
 * First indexes are strictly increasing, and a record's entries are valid up to the next record's
 * first index. Any later entries in it are superseded, since the WAL is never physically truncated.
 */
export class EntryIndex {
  /** Slots [start, end) are in use. */
  #start = 0
  #end = 0
  #firsts: Float64Array = new Float64Array(FIRST_CAPACITY)
  #segments: Float64Array = new Float64Array(FIRST_CAPACITY)
  #ats: Float64Array = new Float64Array(FIRST_CAPACITY)
  #lengths: Uint32Array = new Uint32Array(FIRST_CAPACITY)
  /** Lower bound on each record's entry payload size. */
  #dataBytes: Uint32Array = new Uint32Array(FIRST_CAPACITY)

  /**
   * The first log index in the oldest record (possibly compacted), or null if the index is empty.
   */
  get first(): LogIndex | null {
    return this.#start === this.#end ? null : this.#firstAt(this.#start)
  }

  /** The oldest record's segment number, or null if the index is empty. */
  get firstSegment(): number | null {
    return this.#start === this.#end ? null : (this.#segments[this.#start] ?? null)
  }

  /**
   * Adds a record, superseding existing entries at or after its first index. `lastIndex` is the
   * log's last index before the append.
   */
  add(
    entries: readonly Entry[],
    { segment, at, length }: RecordExtent,
    { lastIndex }: { readonly lastIndex: LogIndex },
  ): void {
    const first = entries[0]?.index ?? 0
    // Drop fully superseded records to keep the index sorted.
    while (this.#end > this.#start && this.#firstAt(this.#end - 1) >= first) this.#end -= 1
    // The remaining size of a partially superseded record is unknown. Zero is safe, because it only
    // makes `between` return extra extents.
    if (first <= lastIndex && this.#end > this.#start) this.#dataBytes[this.#end - 1] = 0
    if (this.#end === this.#firsts.length) this.#ensureCapacity()
    this.#firsts[this.#end] = first
    this.#segments[this.#end] = segment
    this.#ats[this.#end] = at
    this.#lengths[this.#end] = length
    this.#dataBytes[this.#end] = entries.reduce((sum, { data }) => sum + data.byteLength, 0)
    this.#end += 1
  }

  clear(): void {
    this.#start = 0
    this.#end = 0
  }

  /** Removes the records whose last entry is before `index`, which must be in the log. */
  forgetBefore(index: LogIndex): void {
    while (this.#start + 1 < this.#end && this.#firstAt(this.#start + 1) <= index) this.#start += 1
  }

  /**
   * Returns the extents covering entries [from, to) in order, stopping after about `maxBytes` of
   * data. The result is a copy.
   */
  between(from: LogIndex, to: LogIndex, maxBytes: number): readonly EntriesExtent[] {
    const found: EntriesExtent[] = []
    let bytes = 0
    for (let i = this.#lastUpTo(from); i < this.#end && bytes <= maxBytes; i++) {
      const first = this.#firstAt(i)
      if (first >= to) break
      // Do not count the first record, since most of its entries may precede `from`.
      if (found.length > 0) bytes += this.#dataBytes[i] ?? 0
      found.push({
        from: Math.max(from, first),
        to: i + 1 < this.#end ? Math.min(to, this.#firstAt(i + 1)) : to,
        segment: this.#segments[i] ?? 0,
        at: this.#ats[i] ?? 0,
        length: this.#lengths[i] ?? 0,
      })
    }
    return found
  }

  /** Binary search for the last record that starts at or before `index`. */
  #lastUpTo(index: LogIndex): number {
    let low = this.#start
    let high = this.#end
    while (high - low > 1) {
      const middle = (low + high) >>> 1
      if (this.#firstAt(middle) <= index) low = middle
      else high = middle
    }
    return low
  }

  #firstAt(i: number): LogIndex {
    return this.#firsts[i] ?? 0
  }

  /**
   * Compacts the arrays if more than half of the slots are free, and doubles their capacity
   * otherwise.
   */
  #ensureCapacity(): void {
    const size = this.#firsts.length
    const capacity = this.#start * 2 > size ? size : size * 2
    const { start, end } = { start: this.#start, end: this.#end }
    const moved = <T extends Float64Array | Uint32Array>(from: T, to: T): T => {
      to.set(from.subarray(start, end))
      return to
    }
    this.#firsts = moved(this.#firsts, new Float64Array(capacity))
    this.#segments = moved(this.#segments, new Float64Array(capacity))
    this.#ats = moved(this.#ats, new Float64Array(capacity))
    this.#lengths = moved(this.#lengths, new Uint32Array(capacity))
    this.#dataBytes = moved(this.#dataBytes, new Uint32Array(capacity))
    this.#start = 0
    this.#end = end - start
  }
}
