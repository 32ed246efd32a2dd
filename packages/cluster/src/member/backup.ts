import { assert, type RaftNode, type ReadOptions, type StoredSnapshot } from '@coracle/raft-core'
import { encodeBackup } from '../data/backup-format.ts'
import type { Parts } from './parts.ts'

/** A backup is a new snapshot: the node makes that consistent, and serves on while it is read. */
export async function* streamBackup(
  node: RaftNode,
  snapshots: { readSnapshot(): Promise<StoredSnapshot | null> },
  { settings, presence, lifetime }: Parts,
  options: ReadOptions,
): AsyncGenerator<Uint8Array> {
  await node.read(options)
  await node.snapshot(options)
  const snapshot = await snapshots.readSnapshot()
  assert(snapshot !== null, 'a snapshot that was taken can be read')
  const chunks = snapshot.chunks[Symbol.asyncIterator]()
  // The storage must not be disposed under a reader, and the caller may never come back.
  await using _ = lifetime.lend({
    async [Symbol.asyncDispose]() {
      await chunks.return?.()
    },
  })
  const { clusterId = 0 } = presence.sender
  const info = { name: settings.name, clusterId, ...snapshot.meta.position }
  for await (const bytes of encodeBackup(info, { [Symbol.asyncIterator]: () => chunks })) {
    // Chunks that were ended early must not get a checksum.
    lifetime.signal.throwIfAborted()
    options.signal?.throwIfAborted()
    yield bytes
  }
}
