import type { Entry, LogIndex } from '@coracle/raft-core'

/** The bytes that a record occupies in the log. */
export interface RecordExtent {
  /** The number of its segment. */
  readonly segment: number
  /** Its offset in the segment, in bytes. */
  readonly at: number
  readonly length: number
}

/** The extent of a record that contains the entries of [from, to), and perhaps others. */
export interface EntriesExtent extends RecordExtent {
  readonly from: LogIndex
  readonly to: LogIndex
}

const FIRST_CAPACITY = 1_024

/**
 * Finds the record that contains an entry. For each record it keeps the index of the first entry
 * and the extent, in typed arrays, because a log may have hundreds of thousands of records.
 *
 * The first indexes strictly increase. A record provides the entries from its own first one up to
 * the first one of the next record. It may contain further entries, but those have been replaced:
 * the log on disk is never truncated.
 */
export class EntryIndex {
  /** The records in use are [start, end). */
  #start = 0
  #end = 0
  #firsts: Float64Array = new Float64Array(FIRST_CAPACITY)
  #segments: Float64Array = new Float64Array(FIRST_CAPACITY)
  #ats: Float64Array = new Float64Array(FIRST_CAPACITY)
  #lengths: Uint32Array = new Uint32Array(FIRST_CAPACITY)
  /** A lower bound of the size of the entries' data. */
  #dataBytes: Uint32Array = new Uint32Array(FIRST_CAPACITY)

  /** The index of the first entry that has an extent, or of one before it; null if there is none. */
  get first(): LogIndex | null {
    return this.#start === this.#end ? null : this.#firstAt(this.#start)
  }

  /** The segment of the first record; null if there is none. */
  get firstSegment(): number | null {
    return this.#start === this.#end ? null : (this.#segments[this.#start] ?? null)
  }

  /**
   * Adds a record with these entries, which replace all entries from the first of them on.
   * `lastIndex` is the last entry so far.
   */
  add(
    entries: readonly Entry[],
    { segment, at, length }: RecordExtent,
    { lastIndex }: { readonly lastIndex: LogIndex },
  ): void {
    const first = entries[0]?.index ?? 0
    // Records whose entries are all replaced leave the index, which keeps it sorted.
    while (this.#end > this.#start && this.#firstAt(this.#end - 1) >= first) this.#end -= 1
    // If the previous record loses some of its entries, the size of the others is not known. Zero
    // is safe: it can only make `between` return more extents than are needed.
    if (first <= lastIndex && this.#end > this.#start) this.#dataBytes[this.#end - 1] = 0
    if (this.#end === this.#firsts.length) this.#makeRoom()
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
   * The extents of the entries of [from, to) in ascending order, as far as needed for `maxBytes` of
   * data. Later changes do not affect the result.
   */
  between(from: LogIndex, to: LogIndex, maxBytes: number): readonly EntriesExtent[] {
    const found: EntriesExtent[] = []
    let bytes = 0
    for (let i = this.#lastUpTo(from); i < this.#end && bytes <= maxBytes; i++) {
      const first = this.#firstAt(i)
      if (first >= to) break
      // Of the first record, all but the last entry may come before `from`.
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

  /** Where the last record stands that begins at `index` or before, by binary search. */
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

  /** Moves the records to the front if half of the room there is free, and doubles it otherwise. */
  #makeRoom(): void {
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
