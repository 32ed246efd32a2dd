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
 * What the records of the log amount to. A write and the replay at a start both go through {@link
 * apply}, so a restarted storage cannot disagree with the one that wrote the records.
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

  /** Starts with the state after the records that are no longer in the log. */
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
    // An empty log needs no record at all, which lets every segment but the active one go.
    if (before.index === lastIndex) this.entryIndex.clear()
    else if (compacted !== null) this.entryIndex.forgetBefore(before.index + 1)
  }

  /** The first entry that should be in the log but is in no record, or null if all are there. */
  findMissingEntry(): number | null {
    const { compacted, lastIndex } = this.#outline
    const first = compacted.index + 1
    if (first > lastIndex) return null
    return this.entryIndex.first === null || this.entryIndex.first > first ? first : null
  }
}
