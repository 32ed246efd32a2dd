/**
 * On-disk format for log entries. Entries from one append are packed into shared records to
 * amortize per-key overhead. Records never overlap, so truncating in the middle of a record
 * rewrites it.
 */
import type { Entry, LogIndex, LogOutline } from '@coracle/raft-core'
import {
  ENTRY_OVERHEAD_BYTES,
  readEntry,
  type Reader,
  writeEntry,
} from '@coracle/raft-core/internal'
import type { Batch, Keyspace } from './database.ts'
import { entryKey, entryKeys } from './keys.ts'

/** Maximum size of a multi-entry record. Limits read amplification when fetching a single entry. */
const RECORD_BYTES = 64 << 10

/** Packs new, consecutive entries into records and adds them to the batch. Returns about how many there are. */
export function putEntries(batch: Batch, entries: readonly Entry[]): number {
  let records = 1
  let from = 0
  let bytes = 0
  for (const [at, entry] of entries.entries()) {
    const more = ENTRY_OVERHEAD_BYTES + entry.data.byteLength
    if (bytes + more > RECORD_BYTES) {
      putRecord(batch, entries.slice(from, at), bytes)
      records += 1
      from = at
      bytes = 0
    }
    bytes += more
  }
  putRecord(batch, entries.slice(from), bytes)
  return records
}

function putRecord(batch: Batch, entries: readonly Entry[], bytes: number): void {
  const last = entries[entries.length - 1]
  if (last === undefined) return
  const fill: Parameters<Batch['put']>[1] = (writer) => {
    for (const entry of entries) writeEntry(writer, entry)
  }
  batch.put(entryKey(last.index), fill, bytes)
}

function readRecord(reader: Reader): readonly Entry[] {
  const entries: Entry[] = []
  do entries.push(readEntry(reader))
  while (reader.remaining > 0)
  return entries
}

/** The record changes needed to truncate the log. */
export interface Truncation {
  readonly removed: readonly Uint8Array[]
  /** Surviving entries from a partially truncated record, which must be rewritten. */
  readonly kept: readonly Entry[]
}

/** Plans a truncation of all entries at or after `from`. Compacted entries are not rewritten. */
export async function truncation(
  database: Keyspace,
  { from, compacted }: { readonly from: LogIndex; readonly compacted: LogIndex },
): Promise<Truncation> {
  const removed = await database.keys(entryKeys(from))
  const [cut] = removed
  const entries = cut === undefined ? undefined : await database.read(cut, readRecord)
  const stays = ({ index }: Entry): boolean => index > compacted && index < from
  return { removed, kept: entries?.filter(stays) ?? [] }
}

/**
 * Reads entries and validates them against the log metadata, rejecting with a StorageError on a
 * mismatch. Returns at least one entry, even if it exceeds `maxBytes`.
 */
export async function readEntries(
  database: Keyspace,
  outline: LogOutline,
  {
    from,
    to,
    maxBytes,
  }: { readonly from: LogIndex; readonly to: LogIndex; readonly maxBytes: number },
): Promise<readonly Entry[]> {
  const entries: Entry[] = []
  let bytes = 0
  let isFull = false
  const take = (record: readonly Entry[]): boolean => {
    for (const entry of record) {
      if (entries.length === 0 && entry.index < from) continue
      bytes += entry.data.byteLength
      isFull = entries.length > 0 && bytes > maxBytes
      const expected = from + entries.length
      if (isFull || Math.min(expected, entry.index) >= to) return false
      if (entry.index > expected) throw database.corruption(`entry ${expected} is missing`)
      // By the Log Matching Property (§5.3), comparing terms is enough to detect a stale entry.
      if (entry.index < expected || entry.term !== outline.termAt(entry.index))
        throw database.corruption(`entry ${entry.index} is outdated`)
      entries.push(entry)
    }
    return true
  }
  await database.visit(entryKeys(from), { decode: readRecord, wantsMore: take, maxBytes })
  if (!isFull && entries.length < to - from)
    throw database.corruption(`entry ${from + entries.length} is missing`)
  return entries
}
