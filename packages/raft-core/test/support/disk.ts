import type { AppendBatch, Stored } from '../../src/contracts/storage.ts'
import { LogOutline } from '../../src/storage/log-outline.ts'
import {
  type Entry,
  type HardState,
  INITIAL_HARD_STATE,
  type LogIndex,
  type Owner,
  type Position,
  type SnapshotMeta,
} from '../../src/types.ts'

export interface DiskSnapshot {
  readonly meta: SnapshotMeta
  readonly bytes: Uint8Array
}

/** A minimal model of a node's durable storage, which survives crashes. */
export class Disk {
  hardState: HardState = INITIAL_HARD_STATE
  owner: Owner | null = null
  snapshot: DiskSnapshot | null = null
  #entries: Entry[] = []
  readonly #outline = new LogOutline()

  load(): Stored {
    return {
      ...this.#outline.stored(),
      hardState: this.hardState,
      snapshot: this.snapshot?.meta ?? null,
      owner: this.owner,
    }
  }

  get entries(): readonly Entry[] {
    return this.#entries
  }

  append(batch: AppendBatch): void {
    this.#outline.checkBatch(batch)
    this.#outline.append(batch)
    if (batch.reset !== null) this.#entries = []
    const first = batch.entries[0]
    if (first !== undefined)
      this.#entries = [
        ...this.#entries.filter((entry) => entry.index < first.index),
        ...batch.entries,
      ]
    if (batch.hardState !== null) this.hardState = batch.hardState
    if (batch.owner !== undefined) this.owner = batch.owner
  }

  compact(position: Position): void {
    this.#outline.checkCompaction(position)
    this.#outline.compact(position)
    this.#entries = this.#entries.filter((entry) => entry.index > position.index)
  }

  /**
   * Reads the entries in [from, to), up to a total size of `maxBytes`. Always returns at least one
   * entry.
   */
  read(from: LogIndex, to: LogIndex, maxBytes: number): readonly Entry[] {
    this.#outline.checkRange(from, to)
    const taken: Entry[] = []
    let bytes = 0
    for (const entry of this.#entries) {
      if (entry.index < from || entry.index >= to) continue
      bytes += entry.data.length
      if (taken.length > 0 && bytes > maxBytes) break
      taken.push(entry)
    }
    return taken
  }
}
