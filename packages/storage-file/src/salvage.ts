/**
 * Recovers entries from a corrupt log. Votes may be lost, so the entries are only safe to use in a
 * new cluster.
 */
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Entry, Position } from '@coracle/raft-core'
import { checkInteger, checkObject } from '@coracle/raft-core/checks'
import { checkLocation } from './arguments.ts'
import { attempt } from './errors.ts'
import { MARKER_BYTES } from './manifest.ts'
import { decodeRecord, type FoundRecord, recordsIn, type StoredRecord } from './records.ts'

/**
 * Recovers the entries after `position` from a `fileStorage` directory, stopping at the first
 * corrupt entry. Trailing entries may be uncommitted. Works without a manifest, does not modify the
 * directory, and loads all entries into memory. Rejects with an `IO_FAILED` StorageError if the
 * directory is unreadable.
 */
export async function salvageEntries(
  location: string,
  position: Position,
): Promise<readonly Entry[]> {
  checkLocation(location)
  checkObject('position', position)
  checkInteger('position.index', position.index)
  checkInteger('position.term', position.term)
  return await attempt(location, async () => {
    const tail = new Tail(position)
    for (const path of await segmentsIn(location)) {
      const bytes = await readFile(path)
      for (const found of readableIn(bytes)) tail.add(found.number, decodeRecord(bytes, found))
    }
    return tail.entries
  })
}

/** Rebuilds the log after a given position from records that may have gaps. */
class Tail {
  readonly entries: Entry[] = []
  readonly #position: Position
  #lastRecord = 0
  #commitIndex = 0
  /** True if a record was lost after the last recovered entry. */
  #hasGap = false
  /**
   * True if the log has a conflicting term at the start position, so later entries were never
   * committed.
   */
  #diverges = false

  constructor(position: Position) {
    this.#position = position
  }

  add(number: number, { reset, entries, hardState }: StoredRecord): void {
    // Skip copies of older records embedded in entry payloads.
    if (number <= this.#lastRecord) return
    this.#hasGap ||= number > this.#lastRecord + 1
    this.#lastRecord = number
    if (reset !== null && reset.index <= this.#position.index) this.#restartAt(reset)
    for (const entry of entries) this.#append(entry)
    if (!this.#hasGap) this.#commitIndex = hardState?.commitIndex ?? this.#commitIndex
  }

  #append(entry: Entry): void {
    const { entries } = this
    const at = entry.index - this.#position.index - 1
    if (at < 0) return this.#restartAt(entry)
    // Drop uncommitted entries, which a new leader may have overwritten in the lost record.
    if (this.#hasGap && entry.term !== entries.at(-1)?.term)
      entries.splice(Math.max(0, this.#commitIndex - this.#position.index))
    this.#hasGap = false
    if (this.#diverges || at > entries.length) return
    entries.length = at
    entries.push(entry)
  }

  #restartAt({ index, term }: Position): void {
    this.entries.length = 0
    this.#hasGap = false
    this.#diverges = index === this.#position.index && term !== this.#position.term
  }
}

/**
 * Lists segment files by first record number. File names do not reflect the order, because files
 * are recycled.
 */
async function segmentsIn(location: string): Promise<readonly string[]> {
  const segments: { path: string; number: number }[] = []
  for (const name of await readdir(location)) {
    const path = join(location, name)
    const [first] = /^log-\d+$/.test(name) ? readableIn(await readFile(path)) : []
    if (first !== undefined) segments.push({ path, number: first.number })
  }
  return segments.sort((a, b) => a.number - b.number).map(({ path }) => path)
}

/**
 * Returns a segment's valid records, taking the marker from its first bytes (all zero if unused).
 */
function readableIn(bytes: Buffer): Iterable<FoundRecord> {
  const marker = bytes.subarray(0, MARKER_BYTES)
  return marker.some(Boolean) ? recordsIn(bytes, marker) : []
}
