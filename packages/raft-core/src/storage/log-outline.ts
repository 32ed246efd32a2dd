import {
  checkArray,
  checkBytes,
  checkInteger,
  checkObject,
  checkString,
} from '../arguments/checks.ts'
import type { AppendBatch, Stored } from '../contracts/storage.ts'
import { RaftError } from '../errors.ts'
import {
  type Entry,
  type LogIndex,
  ORIGIN,
  type Position,
  type Term,
  type TermRun,
} from '../types.ts'

/** The fields of {@link Stored} that are derived from the log. */
export type StoredLog = Pick<Stored, 'compacted' | 'lastIndex' | 'termRuns' | 'memberships'>

/**
 * Tracks log metadata: the index range, terms and membership entries. Memory use grows with the
 * number of terms, not the number of entries. Storage implementations can use this class to
 * validate requests, and to implement `load` without reading the log.
 */
export class LogOutline {
  #compacted: Position
  #lastIndex: LogIndex
  #termRuns: TermRun[]
  #memberships: Entry[]

  /** Initializes the metadata from a stored log. Defaults to an empty log. */
  constructor(
    stored: StoredLog = { compacted: ORIGIN, lastIndex: 0, termRuns: [], memberships: [] },
  ) {
    this.#compacted = stored.compacted
    this.#lastIndex = stored.lastIndex
    this.#termRuns = [...stored.termRuns]
    this.#memberships = [...stored.memberships]
  }

  /** The position of the last compacted entry. The log starts after this position. */
  get compacted(): Position {
    return this.#compacted
  }

  get lastIndex(): LogIndex {
    return this.#lastIndex
  }

  /** Returns the term of the entry at `index`. The index must be within the log. */
  termAt(index: LogIndex): Term | undefined {
    return this.#termRuns.findLast((run) => run.from <= index)?.term
  }

  /** Returns an independent copy of the log metadata. */
  stored(): StoredLog {
    return {
      compacted: this.#compacted,
      lastIndex: this.#lastIndex,
      termRuns: [...this.#termRuns],
      memberships: [...this.#memberships],
    }
  }

  /**
   * Validates a batch before it is appended. Throws a RangeError if its entries are not consecutive
   * or would leave a gap in the log. Throws a TypeError if the batch is malformed.
   */
  checkBatch(batch: AppendBatch): void {
    checkTypes(batch)
    const { reset, entries } = batch
    const first = entries[0]
    if (first === undefined) return
    const least = (reset ?? this.#compacted).index + 1
    const most = (reset === null ? this.#lastIndex : reset.index) + 1
    if (first.index < least || first.index > most)
      throw new RangeError(
        `entry ${first.index} is out of range: the batch must start from ${least} to ${most}`,
      )
    for (let i = 1; i < entries.length; i++)
      if (entries[i]?.index !== first.index + i)
        throw new RangeError(`entry ${first.index + i} is missing from a batch`)
  }

  /**
   * Validates the arguments of `Storage.entries`. Throws if the range is invalid or includes
   * compacted entries.
   */
  checkRange(from: LogIndex, to: LogIndex): void {
    checkInteger('from', from)
    checkInteger('to', to)
    if (from <= this.#compacted.index)
      throw new RaftError(
        'COMPACTED',
        `entry ${from} is compacted: the log starts at ${this.#compacted.index + 1}`,
      )
    if (!(from < to && to <= this.#lastIndex + 1))
      throw new RangeError(`[${from}, ${to}) is not in the log, which ends at ${this.#lastIndex}`)
  }

  /** Throws a RangeError if `position` is after the last entry. */
  checkCompaction(position: Position): void {
    checkPosition('position', position)
    if (position.index > this.#lastIndex)
      throw new RangeError(
        `cannot compact up to ${position.index}: the log ends at ${this.#lastIndex}`,
      )
  }

  /** Updates the metadata after an append. Validate the batch with {@link checkBatch} first. */
  append({ reset, entries }: AppendBatch): void {
    if (reset !== null) this.#reset(reset)
    const first = entries[0]
    if (first === undefined) return
    this.#truncate(first.index)
    let term = this.#termRuns.at(-1)?.term
    for (const entry of entries) {
      if (entry.term !== term) this.#termRuns.push({ from: entry.index, term: entry.term })
      term = entry.term
      // The data may be a view, which would keep an entire network buffer in memory.
      if (entry.type === 'membership')
        this.#memberships.push({ ...entry, data: new Uint8Array(entry.data) })
    }
    this.#lastIndex = first.index + entries.length - 1
  }

  /**
   * Updates the metadata after a compaction. Validate the position with {@link checkCompaction}
   * first.
   */
  compact(position: Position): void {
    if (position.index <= this.#compacted.index) return
    this.#compacted = position
    const first = position.index + 1
    const lastCompacted = this.#termRuns.findLastIndex((run) => run.from <= first)
    const run = this.#termRuns[lastCompacted]
    if (first > this.#lastIndex) this.#termRuns = []
    else if (run !== undefined)
      this.#termRuns.splice(0, lastCompacted + 1, { from: first, term: run.term })
    this.#memberships = this.#memberships.filter((entry) => entry.index >= first)
  }

  #reset(position: Position): void {
    this.#compacted = position
    this.#lastIndex = position.index
    this.#termRuns = []
    this.#memberships = []
  }

  /** Discards the metadata for entries at or after `index`. */
  #truncate(index: LogIndex): void {
    while ((this.#termRuns.at(-1)?.from ?? 0) >= index) this.#termRuns.pop()
    while ((this.#memberships.at(-1)?.index ?? 0) >= index) this.#memberships.pop()
  }
}

function checkTypes(batch: AppendBatch): void {
  checkObject('batch', batch)
  const { reset, entries, hardState } = batch
  if (reset !== null) checkPosition('reset', reset)
  checkArray('entries', entries)
  for (const entry of entries) {
    checkInteger('the index of an entry', entry?.index)
    checkInteger('the term of an entry', entry.term)
    checkBytes('the data of an entry', entry.data)
  }
  if (hardState === null) return
  checkInteger('hardState.term', hardState?.term)
  checkInteger('hardState.commitIndex', hardState.commitIndex)
  if (hardState.votedFor !== null) checkString('hardState.votedFor', hardState.votedFor)
}

function checkPosition(name: string, position: Position): void {
  checkInteger(`${name}.index`, position?.index)
  checkInteger(`${name}.term`, position.term)
}
