/** Streaming decoder for snapshots that may not fit in memory. */
import { BytePool } from '../bytes/byte-pool.ts'
import { toBytes } from '../engine/key.ts'
import type { Change } from '../engine/log/record.ts'
import { MvccStore } from '../engine/mvcc/mvcc-store.ts'
import { synchronous } from '../tasks/scheduler.ts'
import { finish } from '../tasks/task.ts'
import type { KvChange, KvContents } from './contents.ts'
import { freezeState, toContents } from './frozen-state.ts'
import { Loader } from './snapshot-codec.ts'

/**
 * Decodes a snapshot without loading its history into memory. Only the metadata is read up front.
 * Each call to `changes()` on the result reopens the snapshot with `read` and streams the history.
 * Throws a CodecError if the snapshot is corrupt.
 */
export async function decodeSnapshot(read: () => AsyncIterable<Uint8Array>): Promise<KvContents> {
  const { loader, changes } = startDecoding(read())
  for await (const _ of changes) break
  const state = loader.state ?? loader.finish()
  return {
    ...toContents(freezeState(state), synchronous),
    changes: () => startDecoding(read()).changes,
  }
}

function startDecoding(chunks: AsyncIterable<Uint8Array>): {
  readonly loader: Loader
  readonly changes: AsyncIterable<readonly KvChange[]>
} {
  const pool = new BytePool()
  const batch: KvChange[] = []
  const loader = new Loader(new MvccStore({ atOnce: 0, perCommand: 0 }), {
    load(change) {
      batch.push(toKvChange(change, pool))
    },
  })
  async function* decode(): AsyncGenerator<readonly KvChange[], void, undefined> {
    for await (const chunk of chunks) {
      finish(loader.take(chunk))
      if (batch.length > 0) yield batch.splice(0)
    }
    loader.finish()
  }
  return { loader, changes: decode() }
}

function toKvChange(change: Change, pool: BytePool): KvChange {
  const { key, value, main: modRevision, createRevision, version, lease, sub, tombstone } = change
  const kv = { key: toBytes(key, pool), value, createRevision, modRevision, version, lease }
  return { kv, sub, isDeletion: tombstone }
}
