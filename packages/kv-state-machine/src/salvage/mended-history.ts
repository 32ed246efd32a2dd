/** The history of a damaged checkpoint: its intact records, and a stand-in for each newest one that is not. */
import { BytePool } from '../bytes/byte-pool.ts'
import type { Newest } from '../engine/index/page.ts'
import { toBytes, type Key, toKey } from '../engine/key.ts'
import { readKey, readPair, readSub } from '../engine/log/record.ts'
import { isLive, type Sequence, toSequence } from '../engine/ref.ts'
import type { KvChange } from '../snapshot/contents.ts'
import { BATCH_SIZE } from '../tasks/batch-size.ts'
import { toDeletion, LOST_VALUE } from './lost-values.ts'
import { putsIn } from './scan.ts'
import { isDead, readSegmentRecords, type Survey, unlessDamaged } from './survey.ts'

/** The newest version of a key, as far as it is known without the record that the index leads to. */
export interface StandIn {
  readonly key: Key
  readonly newest: Newest
  /** Null if it is unknown. */
  readonly revision: number | null
  /** The record, if it was found after all. */
  readonly record: Uint8Array | null
}

const pool = new BytePool()

export async function findStandIns({
  orphans,
  withoutColumns,
  damaged,
}: Pick<Survey, 'orphans' | 'withoutColumns' | 'damaged'>): Promise<readonly StandIn[]> {
  const found = new Map<Key, Uint8Array>()
  for (const file of withoutColumns) {
    const bytes = await unlessDamaged(() => file.read(0, file.blocksAt))
    for (const record of bytes === null ? [] : putsIn(bytes)) {
      const { key, createRevision, version } = readPair(record)
      const newest = orphans.get(toKey(key))
      if (newest?.createRevision === createRevision && newest.version === version)
        // A copy, or it would keep its whole file in memory.
        found.set(toKey(key), new Uint8Array(record))
    }
  }
  return Array.from(orphans, ([key, newest]) => ({
    key,
    newest,
    revision:
      damaged.get(toSequence(newest.ref)) ?? (newest.version === 1 ? newest.createRevision : null),
    record: found.get(key) ?? null,
  }))
}

/** The changes in order, one segment at a time. */
export async function* mendedHistory(
  { segments, damaged }: Pick<Survey, 'segments' | 'damaged'>,
  standIns: readonly StandIn[],
): AsyncGenerator<readonly KvChange[], void, undefined> {
  const waiting = standIns.toSorted((a, b) => b.newest.ref - a.newest.ref)
  const changes: KvChange[] = []
  let last: KvChange | null = null
  const add = (change: KvChange): void => {
    last = change
    changes.push(change)
  }
  const addStandInsBefore = (sequence: Sequence): void => {
    for (let next = waiting.at(-1); next !== undefined; next = waiting.at(-1)) {
      if (toSequence(next.newest.ref) > sequence) return
      add(toChange(next, last))
      waiting.pop()
    }
  }
  for (const segment of segments) {
    const { columns } = segment
    for (const [slot, record] of (await readSegmentRecords(segment)).entries()) {
      if (isDead(segment, slot) || damaged.has(columns.sequence(slot))) continue
      // It has no stand-in, so an older version would take its place.
      if (record === null) throw segment.file.corrupted('could be read once, but not again')
      addStandInsBefore(columns.sequence(slot))
      add(
        columns.isTombstone(slot)
          ? toDeletion({ key: readKey(record), modRevision: columns.main(slot) }, readSub(record))
          : decodePut(record),
      )
    }
    yield changes.splice(0)
  }
  addStandInsBefore(Infinity)
  while (changes.length > 0) yield changes.splice(0, BATCH_SIZE)
}

function decodePut(record: Uint8Array): KvChange {
  return { kv: readPair(record), sub: readSub(record), isDeletion: false }
}

/** What is unknown of its position is the earliest that is possible, so the next change is later. */
function toChange({ key, newest, revision, record }: StandIn, last: KvChange | null): KvChange {
  if (record !== null) return decodePut(record)
  const { ref, ...numbers } = newest
  const modRevision = revision ?? Math.max(last?.kv.modRevision ?? 2, newest.createRevision)
  const sub = last?.kv.modRevision === modRevision ? last.sub + 1 : 0
  const kv = { ...numbers, key: toBytes(key, pool), modRevision, value: LOST_VALUE }
  return isLive(ref) ? { kv, sub, isDeletion: false } : toDeletion(kv, sub)
}
