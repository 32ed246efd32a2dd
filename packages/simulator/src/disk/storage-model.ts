import {
  type AppendBatch,
  type Entry,
  type HardState,
  INITIAL_HARD_STATE,
  LogOutline,
  type LogIndex,
  ORIGIN,
  type Position,
  type SnapshotMeta,
  type Stored,
  type Term,
} from '@coracle/raft-core'

/**
 * Reference model of the expected storage contents. Retains compacted entries, because a crash may
 * undo a compaction.
 */
export class StorageModel {
  hardState: HardState = INITIAL_HARD_STATE
  snapshot: SnapshotMeta | null = null
  /**
   * The start of the modelled log. It moves only when the whole log is reset, not on compaction.
   */
  #base: Position = ORIGIN
  #entries: readonly Entry[] = []
  #compacted: Position = ORIGIN
  #memberships: readonly Entry[] = []

  write({ reset, entries, hardState }: AppendBatch): void {
    if (reset !== null) {
      this.#base = reset
      this.#compacted = reset
      this.#entries = []
    }
    const [first] = entries
    if (first !== undefined)
      this.#entries = [...this.#entries.slice(0, first.index - 1 - this.#base.index), ...entries]
    if (reset !== null || first !== undefined) this.#listMemberships()
    if (hardState !== null) this.hardState = hardState
  }

  compact(position: Position): void {
    if (position.index <= this.#compacted.index) return
    this.#compacted = position
    this.#listMemberships()
  }

  /** Returns a copy with the given writes applied. */
  with(batch: AppendBatch | null, snapshot: SnapshotMeta | null): StorageModel {
    const copy = new StorageModel()
    copy.hardState = this.hardState
    copy.snapshot = snapshot ?? this.snapshot
    copy.#base = this.#base
    copy.#entries = this.#entries
    copy.#compacted = this.#compacted
    copy.#memberships = this.#memberships
    if (batch !== null) copy.write(batch)
    return copy
  }

  get lastIndex(): LogIndex {
    return this.#base.index + this.#entries.length
  }

  get compactedIndex(): LogIndex {
    return this.#compacted.index
  }

  termAt(index: LogIndex): Term | null {
    if (index === this.#base.index) return this.#base.term
    return this.entryAt(index)?.term ?? null
  }

  entryAt(index: LogIndex): Entry | null {
    return this.#entries[index - 1 - this.#base.index] ?? null
  }

  /** Whether `entries` is a valid result for a read of the given range. */
  holds(
    entries: readonly Entry[],
    { from, to }: { readonly from: LogIndex; readonly to: LogIndex },
  ): boolean {
    if (entries.length === 0 || entries.length > to - from) return false
    return entries.every((entry, at) => {
      const kept = this.entryAt(from + at)
      return kept !== null && isSameEntry(kept, entry)
    })
  }

  get memberships(): readonly Entry[] {
    return this.#memberships
  }

  #listMemberships(): void {
    this.#memberships = this.#entries.filter(
      ({ index, type }) => type === 'membership' && index > this.#compacted.index,
    )
  }

  /**
   * Copies the compaction index from the real storage. The model cannot predict this index, because
   * a crash may undo a compaction.
   */
  follow({ compacted }: Stored): void {
    this.#compacted = compacted
    this.#listMemberships()
  }

  /** Describes how `stored` differs from the model, or returns null if they match. */
  whyNot(stored: Stored): string | null {
    const { hardState, compacted, lastIndex } = stored
    if (tellHardState(hardState) !== tellHardState(this.hardState))
      return `it persisted ${tellHardState(this.hardState)}, and loads ${tellHardState(hardState)}`
    const snapshotIndex = stored.snapshot?.position.index ?? 0
    const keptIndex = this.snapshot?.position.index ?? 0
    if (snapshotIndex !== keptIndex)
      return `it persisted a snapshot up to ${keptIndex}, and loads one up to ${snapshotIndex}`
    if (lastIndex !== this.lastIndex)
      return `it persisted a log up to ${this.lastIndex}, and loads one up to ${lastIndex}`
    if (compacted.index < this.#base.index || compacted.index > this.#compacted.index)
      return `it had to compact up to ${this.#compacted.index}, and compacted up to ${compacted.index}`
    return this.#whyNotTheLog(stored)
  }

  #whyNotTheLog(stored: Stored): string | null {
    const outline = new LogOutline(stored)
    for (let index = stored.compacted.index + 1; index <= stored.lastIndex; index++)
      if (outline.termAt(index) !== this.termAt(index))
        return `it persisted entry ${index} of term ${this.termAt(index)}, and loads term ${outline.termAt(index)}`
    const kept = this.#entries.filter(
      ({ index, type }) => type === 'membership' && index > stored.compacted.index,
    )
    const isSame =
      kept.length === stored.memberships.length &&
      kept.every((entry, at) => isSameEntry(entry, stored.memberships[at]))
    return isSame ? null : 'it loads other memberships than it persisted'
  }
}

function isSameEntry(a: Entry, b: Entry | undefined): boolean {
  return (
    b !== undefined &&
    a.index === b.index &&
    a.term === b.term &&
    a.type === b.type &&
    a.data.length === b.data.length &&
    a.data.every((byte, at) => byte === b.data[at])
  )
}

function tellHardState({ term, votedFor, commitIndex }: HardState): string {
  return `term ${term}, ${votedFor === null ? 'no vote' : `a vote for ${votedFor}`} and commit index ${commitIndex}`
}
