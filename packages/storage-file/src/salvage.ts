/** Reads a log that cannot be loaded. Its votes may be lost, so only a new cluster may use the entries. */
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Entry, Position } from '@coracle/raft-core'
import { checkInteger, checkObject } from '@coracle/raft-core/checks'
import { checkLocation } from './arguments.ts'
import { attempt } from './errors.ts'
import { MARKER_BYTES } from './manifest.ts'
import { decodeRecord, type FoundRecord, recordsIn, type StoredRecord } from './records.ts'

/**
 * The entries after `position` in the directory of a `fileStorage`, up to the first one that is damaged; the
 * last ones may not be committed. Needs no manifest, and changes nothing. The result is all in memory.
 * Rejects with an `IO_FAILED` StorageError if the directory cannot be read.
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

/** The entries that follow a position, from records of which some are missing. */
class Tail {
  readonly entries: Entry[] = []
  readonly #position: Position
  #lastRecord = 0
  #commitIndex = 0
  /** A record is missing since the last entry. */
  #hasGap = false
  /** The log has another entry at the position, so those after it were never committed. */
  #diverges = false

  constructor(position: Position) {
    this.#position = position
  }

  add(number: number, { reset, entries, hardState }: StoredRecord): void {
    // A value may contain a copy of older records.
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
    // In the missing record, a new leader may have replaced what was not committed.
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

/** In the order of their records. Files are reused, so their names do not tell. */
async function segmentsIn(location: string): Promise<readonly string[]> {
  const segments: { path: string; number: number }[] = []
  for (const name of await readdir(location)) {
    const path = join(location, name)
    const [first] = /^log-\d+$/.test(name) ? readableIn(await readFile(path)) : []
    if (first !== undefined) segments.push({ path, number: first.number })
  }
  return segments.sort((a, b) => a.number - b.number).map(({ path }) => path)
}

/** A segment begins with its marker, unless it is unused. */
function readableIn(bytes: Buffer): Iterable<FoundRecord> {
  const marker = bytes.subarray(0, MARKER_BYTES)
  return marker.some(Boolean) ? recordsIn(bytes, marker) : []
}
