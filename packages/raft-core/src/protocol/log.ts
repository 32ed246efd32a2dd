import type { Stored } from '../contracts/storage.ts'
import { assert } from '../errors.ts'
import type { Entry, LogIndex, Position, Term } from '../types.ts'
import { TermRuns } from './term-runs.ts'

/**
 * The estimated memory overhead of one entry. It is added to each entry's size, so that size limits
 * also bound the number of empty entries.
 */
const ENTRY_OVERHEAD_BYTES = 160

/** Returns an entry's size for memory accounting: the payload plus a fixed overhead. */
export function entryBytes(data: Uint8Array): number {
  return data.length + ENTRY_OVERHEAD_BYTES
}

const NO_ENTRIES: readonly Entry[] = Object.freeze([])

/**
 * The protocol's view of the log (§5.3): every entry's term, plus an in-memory window of recent
 * entries. Older entries are fetched from the storage.
 *
 *     compacted.index < windowStart <= unsavedFrom <= lastIndex + 1
 *     stableIndex < unsavedFrom
 */
export class Log {
  readonly #terms: TermRuns
  #compacted: Position
  #lastIndex: LogIndex

  /**
   * Recent entries cached in memory. `#entries[#head]` has log index `windowStart`, and earlier
   * slots are unused.
   */
  readonly #entries: Entry[] = []
  /**
   * Prefix sums of the entry sizes, for computing the size of any range in constant time. Element
   * `i` is the total size of `#entries[i]` and all earlier entries, even evicted ones.
   */
  readonly #bytesUpTo: number[] = []
  #head = 0
  #windowStart: LogIndex
  #bytesEvicted = 0

  /** The index of the first entry that has not been submitted to storage. */
  #unsavedFrom: LogIndex
  /** The index of the last entry that is durable on this node. */
  #stableIndex: LogIndex

  /**
   * The last result of `slice`. It is cached because the leader usually sends the same entries to
   * every follower.
   */
  #slice: readonly Entry[] = NO_ENTRIES

  constructor(stored: Stored) {
    this.#terms = new TermRuns(stored.compacted, stored.termRuns)
    this.#compacted = stored.compacted
    this.#lastIndex = stored.lastIndex
    this.#windowStart = stored.lastIndex + 1
    this.#unsavedFrom = stored.lastIndex + 1
    this.#stableIndex = stored.lastIndex
  }

  get compacted(): Position {
    return this.#compacted
  }

  get firstIndex(): LogIndex {
    return this.#compacted.index + 1
  }

  get lastIndex(): LogIndex {
    return this.#lastIndex
  }

  get last(): Position {
    return { term: this.#terms.lastTerm, index: this.#lastIndex }
  }

  get windowStart(): LogIndex {
    return this.#windowStart
  }

  get stableIndex(): LogIndex {
    return this.#stableIndex
  }

  get unsavedFrom(): LogIndex {
    return this.#unsavedFrom
  }

  /**
   * Returns the term of the entry at `index`, which must be between `compacted.index` and
   * `lastIndex`.
   */
  termAt(index: LogIndex): Term {
    assert(index <= this.#lastIndex, 'termAt is within the log')
    return this.#terms.termAt(index)
  }

  /**
   * Returns whether the log contains an entry with the given index and term. This is the
   * AppendEntries consistency check (§5.3).
   */
  matches(position: Position): boolean {
    const { index } = position
    if (index < this.#compacted.index || index > this.#lastIndex) return false
    return this.#terms.termAt(index) === position.term
  }

  /**
   * Whether a log that ends at `last` is at least as up-to-date as this log. Compares the last
   * terms first, then the lengths (§5.4.1).
   */
  isUpToDate(last: Position): boolean {
    const own = this.#terms.lastTerm
    return last.term > own || (last.term === own && last.index >= this.#lastIndex)
  }

  /**
   * Returns the last position with an index <= `index` and a term <= `term`. After a log mismatch,
   * this lets the leader backtrack a whole term at a time (end of §5.3).
   */
  agreementBefore(index: LogIndex, term: Term): Position {
    const end = Math.min(index, this.#lastIndex)
    if (end <= this.#compacted.index) return this.#compacted
    const at = this.#terms.lastAtMost(end, term)
    return { term: this.#terms.termAt(at), index: at }
  }

  append(entry: Entry): void {
    assert(entry.index === this.#lastIndex + 1, 'appended entries are consecutive')
    this.#terms.append(entry.index, entry.term)
    this.#entries.push(entry)
    this.#bytesUpTo.push(this.#bytesTotal + entryBytes(entry.data))
    this.#lastIndex = entry.index
  }

  /**
   * Removes the entry at `index` and all later entries. Used when they conflict with the leader's
   * log (§5.3).
   */
  truncate(index: LogIndex): void {
    assert(index > this.#compacted.index, 'compacted entries are never truncated')
    const keep = Math.max(0, index - this.#windowStart)
    this.#entries.length = this.#head + keep
    this.#bytesUpTo.length = this.#head + keep
    this.#terms.truncate(index)
    this.#lastIndex = index - 1
    this.#windowStart = Math.min(this.#windowStart, index)
    this.#unsavedFrom = Math.min(this.#unsavedFrom, index)
    this.#stableIndex = Math.min(this.#stableIndex, index - 1)
    this.#slice = NO_ENTRIES
  }

  /** Discards all entries. The next entry will follow `position`. */
  reset(position: Position): void {
    this.#entries.length = 0
    this.#bytesUpTo.length = 0
    this.#head = 0
    this.#terms.reset(position)
    this.#compacted = position
    this.#lastIndex = position.index
    this.#windowStart = position.index + 1
    this.#unsavedFrom = position.index + 1
    this.#stableIndex = position.index
    this.#slice = NO_ENTRIES
  }

  /**
   * Log compaction: discards the entries up to and including `index`. Returns the new compacted
   * position.
   */
  compact(index: LogIndex): Position {
    assert(
      index > this.#compacted.index && index <= this.#stableIndex,
      'only durable entries are compacted',
    )
    this.#compacted = { term: this.termAt(index), index }
    this.#terms.compact(index)
    if (index >= this.#windowStart) this.#evictBefore(index + 1)
    return this.#compacted
  }

  /**
   * Evicts the oldest cached entries until the cache fits in `maxBytes`. Entries after `index` are
   * never evicted.
   */
  evict(index: LogIndex, maxBytes: number): void {
    const floor = Math.min(index, this.#stableIndex, this.#lastIndex)
    let start = this.#windowStart
    while (start <= floor && this.#bytesTotal - this.#bytesBefore(start + 1) >= maxBytes) start += 1
    if (start > this.#windowStart) this.#evictBefore(start)
  }

  /** The total size of the cached entries in [from, to), in bytes. */
  bytesBetween(from: LogIndex, to: LogIndex): number {
    const start = Math.max(from, this.#windowStart)
    return to <= start ? 0 : this.#bytesBefore(to) - this.#bytesBefore(start)
  }

  /**
   * Returns the cached entries in [from, to), up to a total size of `maxBytes`. The first entry is
   * returned even if it exceeds the limit.
   */
  slice(from: LogIndex, to: LogIndex, maxBytes: number): readonly Entry[] {
    assert(from >= this.#windowStart && to <= this.#lastIndex + 1, 'slices are within the window')
    if (from >= to) return NO_ENTRIES
    const limit = this.#bytesBefore(from) + maxBytes
    let end = from + 1
    if (this.#bytesBefore(to) <= limit) end = to
    else while (end < to && this.#bytesBefore(end + 1) <= limit) end += 1
    const known = this.#slice
    if (known.length === end - from && known[0]?.index === from) return known
    const offset = this.#head - this.#windowStart
    this.#slice = this.#entries.slice(from + offset, end + offset)
    return this.#slice
  }

  /** Returns the entries that still need to be written, and marks them as submitted to storage. */
  takeUnsaved(): readonly Entry[] {
    const entries = this.slice(this.#unsavedFrom, this.#lastIndex + 1, Number.POSITIVE_INFINITY)
    this.#unsavedFrom = this.#lastIndex + 1
    return entries
  }

  /** Marks the entries up to `index` as durable. */
  stabilize(index: LogIndex): void {
    assert(index < this.#unsavedFrom, 'only entries passed to the storage can be durable')
    if (index > this.#stableIndex) this.#stableIndex = index
  }

  get #bytesTotal(): number {
    return this.#bytesUpTo.length > 0
      ? (this.#bytesUpTo[this.#bytesUpTo.length - 1] as number)
      : this.#bytesEvicted
  }

  #bytesBefore(index: LogIndex): number {
    const at = this.#head + (index - this.#windowStart) - 1
    return at < 0 ? this.#bytesEvicted : (this.#bytesUpTo[at] as number)
  }

  /**
   * Evicts cached entries before `index`. The arrays are trimmed once more than half of their slots
   * are unused.
   */
  #evictBefore(index: LogIndex): void {
    this.#bytesEvicted = this.#bytesBefore(index)
    this.#entries.fill(
      undefined as unknown as Entry,
      this.#head,
      this.#head + (index - this.#windowStart),
    )
    this.#head += index - this.#windowStart
    this.#windowStart = index
    if (this.#head * 2 > this.#entries.length) {
      this.#entries.splice(0, this.#head)
      this.#bytesUpTo.splice(0, this.#head)
      this.#head = 0
    }
  }
}
