import {
  type HardState,
  INITIAL_HARD_STATE,
  LogOutline,
  type Owner,
  type Stored,
} from '@coracle/raft-core'
import { EntryIndex, type RecordExtent } from './entry-index.ts'
import type { LogRecord, Summary } from './records.ts'

/**
 * In-memory state derived from the WAL records. Both writes and recovery use {@link apply}, so they
 * always produce the same state.
 */
export class LogState {
  #hardState: HardState = INITIAL_HARD_STATE
  #owner: Owner | null = null
  #outline: LogOutline = new LogOutline()
  readonly entryIndex: EntryIndex = new EntryIndex()

  get outline(): LogOutline {
    return this.#outline
  }

  summary(): Summary {
    return { hardState: this.#hardState, owner: this.#owner, ...this.#outline.stored() }
  }

  stored(): Omit<Stored, 'snapshot'> {
    return this.summary()
  }

  /** Initializes the state from a summary of the released segments. */
  restore({ hardState, owner, ...log }: Summary): void {
    this.#hardState = hardState
    this.#owner = owner
    this.#outline = new LogOutline(log)
  }

  /** Applies a durable record. */
  apply(record: LogRecord, extent: RecordExtent): void {
    const { reset, entries, hardState, owner, compacted } = record
    const { lastIndex: lastBefore } = this.#outline
    this.#outline.append(record)
    if (hardState !== null) this.#hardState = hardState
    if (owner !== undefined) this.#owner = owner
    if (reset !== null) this.entryIndex.clear()
    if (entries.length > 0) this.entryIndex.add(entries, extent, { lastIndex: lastBefore })
    if (compacted !== null) this.#outline.compact(compacted)
    const { compacted: before, lastIndex } = this.#outline
    // If the log is empty, clear the index so that all inactive segments can be released.
    if (before.index === lastIndex) this.entryIndex.clear()
    else if (compacted !== null) this.entryIndex.forgetBefore(before.index + 1)
  }

  /** Returns the first log index that no record covers, or null if the log is complete. */
  findMissingEntry(): number | null {
    const { compacted, lastIndex } = this.#outline
    const first = compacted.index + 1
    if (first > lastIndex) return null
    return this.entryIndex.first === null || this.entryIndex.first > first ? first : null
  }
}
