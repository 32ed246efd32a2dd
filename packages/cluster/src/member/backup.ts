import { assert, type RaftNode, type ReadOptions, type StoredSnapshot } from '@coracle/raft-core'
import { encodeBackup } from '../data/backup-format.ts'
import { LazyStream } from './lazy-stream.ts'
import type { Parts } from './parts.ts'

interface Snapshots {
  readSnapshot(): Promise<StoredSnapshot | null>
}

/** A backup is a new snapshot: the node makes that consistent, and serves on while it is read. */
export function streamBackup(
  node: RaftNode,
  snapshots: Snapshots,
  parts: Parts,
  options: ReadOptions,
): AsyncIterable<Uint8Array> {
  return new LazyStream(async function* (ended) {
    const signal = options.signal ? AbortSignal.any([ended, options.signal]) : ended
    await node.read({ ...options, signal })
    await node.snapshot({ signal })
    yield* encodeNewest(snapshots, parts, signal)
  })
}

async function* encodeNewest(
  snapshots: Snapshots,
  { settings, presence, lifetime }: Parts,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const snapshot = await snapshots.readSnapshot()
  assert(snapshot !== null, 'a snapshot that was taken can be read')
  const chunks = snapshot.chunks[Symbol.asyncIterator]()
  // The storage must not be disposed under a reader, and the caller may never come back.
  await using loan = lifetime.lend({
    async [Symbol.asyncDispose]() {
      signal.removeEventListener('abort', giveBack)
      await chunks.return?.()
    },
  })
  const giveBack = (): void => lifetime.spawn(Promise.resolve(loan[Symbol.asyncDispose]()))
  signal.addEventListener('abort', giveBack)
  const { clusterId = 0 } = presence.sender
  const info = { name: settings.name, clusterId, ...snapshot.meta.position }
  for await (const bytes of encodeBackup(info, { [Symbol.asyncIterator]: () => chunks })) {
    // Chunks that were ended early must not get a checksum.
    lifetime.signal.throwIfAborted()
    signal.throwIfAborted()
    yield bytes
  }
}
