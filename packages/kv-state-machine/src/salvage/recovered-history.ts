/**
 * Rebuilds the history of a corrupt checkpoint from its intact records, with placeholders for keys
 * whose latest record is unreadable.
 */
import { BytePool } from '../bytes/byte-pool.ts'
import type { Newest } from '../engine/index/page.ts'
import { toBytes, type Key, toKey } from '../engine/key.ts'
import { readKey, readPair, readSub } from '../engine/log/record.ts'
import { isLive, type Sequence, toSequence } from '../engine/ref.ts'
import type { KvChange } from '../snapshot/contents.ts'
import { BATCH_SIZE } from '../tasks/batch-size.ts'
import { toDeletion, LOST_VALUE } from './lost-values.ts'
import { putsIn } from './scan.ts'
import { isDead, readSegmentRecords, type Verification, tryRead } from './verify.ts'

/**
 * A key's latest version, reconstructed from the index because its record is missing or corrupt.
 */
export interface Placeholder {
  readonly key: Key
  readonly newest: Newest
  /** The mod revision, or null if unknown. */
  readonly revision: number | null
  /** The record, if a raw file scan recovered it. */
  readonly record: Uint8Array | null
}

const pool = new BytePool()

export async function findPlaceholders({
  orphans,
  withoutColumns,
  corrupt,
}: Pick<Verification, 'orphans' | 'withoutColumns' | 'corrupt'>): Promise<readonly Placeholder[]> {
  const found = new Map<Key, Uint8Array>()
  for (const file of withoutColumns) {
    const bytes = await tryRead(() => file.read(0, file.blocksAt))
    for (const record of bytes === null ? [] : putsIn(bytes)) {
      const { key, createRevision, version } = readPair(record)
      const newest = orphans.get(toKey(key))
      if (newest?.createRevision === createRevision && newest.version === version)
        // Copy the record, because a view would retain the entire file in memory.
        found.set(toKey(key), new Uint8Array(record))
    }
  }
  return Array.from(orphans, ([key, newest]) => ({
    key,
    newest,
    revision:
      corrupt.get(toSequence(newest.ref)) ?? (newest.version === 1 ? newest.createRevision : null),
    record: found.get(key) ?? null,
  }))
}

/** Yields the recovered changes in order, one segment at a time. */
export async function* recoveredHistory(
  { segments, corrupt }: Pick<Verification, 'segments' | 'corrupt'>,
  placeholders: readonly Placeholder[],
): AsyncGenerator<readonly KvChange[], void, undefined> {
  const waiting = placeholders.toSorted((a, b) => b.newest.ref - a.newest.ref)
  const changes: KvChange[] = []
  let last: KvChange | null = null
  const add = (change: KvChange): void => {
    last = change
    changes.push(change)
  }
  const addPlaceholdersBefore = (sequence: Sequence): void => {
    for (let next = waiting.at(-1); next !== undefined; next = waiting.at(-1)) {
      if (toSequence(next.newest.ref) > sequence) return
      add(toChange(next, last))
      waiting.pop()
    }
  }
  for (const segment of segments) {
    const { columns } = segment
    for (const [slot, record] of (await readSegmentRecords(segment)).entries()) {
      if (isDead(segment, slot) || corrupt.has(columns.sequence(slot))) continue
      // Fail if a record became unreadable after it was verified. Skipping it would silently revert
      // the key to an older value.
      if (record === null) throw segment.file.corrupted('became unreadable during recovery')
      addPlaceholdersBefore(columns.sequence(slot))
      add(
        columns.isTombstone(slot)
          ? toDeletion({ key: readKey(record), modRevision: columns.main(slot) }, readSub(record))
          : decodePut(record),
      )
    }
    yield changes.splice(0)
  }
  addPlaceholdersBefore(Infinity)
  while (changes.length > 0) yield changes.splice(0, BATCH_SIZE)
}

function decodePut(record: Uint8Array): KvChange {
  return { kv: readPair(record), sub: readSub(record), isDeletion: false }
}

/**
 * Creates a history entry for a key whose record was unreadable. If the original revision is
 * unknown, the entry gets the lowest revision that keeps the history sorted.
 */
function toChange({ key, newest, revision, record }: Placeholder, last: KvChange | null): KvChange {
  if (record !== null) return decodePut(record)
  const { ref, ...numbers } = newest
  const modRevision = revision ?? Math.max(last?.kv.modRevision ?? 2, newest.createRevision)
  const sub = last?.kv.modRevision === modRevision ? last.sub + 1 : 0
  const kv = { ...numbers, key: toBytes(key, pool), modRevision, value: LOST_VALUE }
  return isLive(ref) ? { kv, sub, isDeletion: false } : toDeletion(kv, sub)
}
