import {
  type HardState,
  INITIAL_HARD_STATE,
  LogOutline,
  type Owner,
  type Stored,
} from '@coracle/raft-core'
import { type Place, Places } from './entry-index.ts'
import type { Checkpoint, LogRecord } from './records.ts'

/** The state after the records of the log, both during writes and during the replay at a start. */
export class LogState {
  #hardState: HardState = INITIAL_HARD_STATE
  #owner: Owner | null = null
  #outline: LogOutline = new LogOutline()
  readonly places: Places = new Places()

  get outline(): LogOutline {
    return this.#outline
  }

  checkpoint(): Checkpoint {
    return { hardState: this.#hardState, owner: this.#owner, ...this.#outline.stored() }
  }

  stored(): Omit<Stored, 'snapshot'> {
    return this.checkpoint()
  }

  /** Starts with the state after the records that are no longer in the log. */
  restore({ hardState, owner, ...log }: Checkpoint): void {
    this.#hardState = hardState
    this.#owner = owner
    this.#outline = new LogOutline(log)
  }

  /** Applies a durable record. */
  apply(record: LogRecord, place: Place): void {
    const { reset, entries, hardState, owner, compacted } = record
    const { lastIndex: lastBefore } = this.#outline
    this.#outline.append(record)
    if (hardState !== null) this.#hardState = hardState
    if (owner !== undefined) this.#owner = owner
    if (reset !== null) this.places.clear()
    if (entries.length > 0) this.places.add(entries, place, { lastIndex: lastBefore })
    if (compacted !== null) this.#outline.compact(compacted)
    const { compacted: before, lastIndex } = this.#outline
    if (before.index === lastIndex) this.places.clear()
    else if (compacted !== null) this.places.forgetBefore(before.index + 1)
  }

  /** The first entry without a place, or null. */
  missing(): number | null {
    const { compacted, lastIndex } = this.#outline
    const first = compacted.index + 1
    if (first > lastIndex) return null
    return this.places.first === null || this.places.first > first ? first : null
  }
}
