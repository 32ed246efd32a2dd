import { assert, type RaftNode, type ReadOptions, type StoredSnapshot } from '@coracle/raft-core'
import { AbortScope } from '@coracle/raft-core/internal'
import { encodeBackup } from '../data/backup-format.ts'
import { LazyStream } from './lazy-stream.ts'
import type { MemberContext } from './context.ts'

interface Snapshots {
  readSnapshot(): Promise<StoredSnapshot | null>
}

/**
 * Streams a fresh, consistent snapshot as a backup. The node keeps serving requests in the
 * meantime.
 */
export function streamBackup(
  node: RaftNode,
  snapshots: Snapshots,
  context: MemberContext,
  options: ReadOptions,
): AsyncIterable<Uint8Array> {
  return new LazyStream(async function* (ended) {
    using scope = new AbortScope(ended, options.signal)
    const { signal } = scope
    await node.read({ ...options, signal })
    yield* encode(await openSnapshot(node, snapshots, signal), context, signal)
  })
}

async function openSnapshot(
  node: RaftNode,
  snapshots: Snapshots,
  signal: AbortSignal,
): Promise<StoredSnapshot> {
  for (;;) {
    const { position } = await node.snapshot({ signal })
    const snapshot = await snapshots.readSnapshot()
    assert(snapshot !== null, 'a snapshot that was taken can be read')
    if (snapshot.meta.position.index >= position.index) return snapshot
    // A sync point has replaced the snapshot with an empty placeholder in the meantime.
    await snapshot.chunks[Symbol.asyncIterator]().return?.()
  }
}

async function* encode(
  snapshot: StoredSnapshot,
  { settings, presence, lifetime }: MemberContext,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const chunks = snapshot.chunks[Symbol.asyncIterator]()
  // Close the reader before the storage is disposed, even if the caller abandons the stream.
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
    // An abort closes the snapshot reader, which looks like a normal end of stream. Throw, so that
    // the truncated backup does not get a valid checksum.
    lifetime.signal.throwIfAborted()
    signal.throwIfAborted()
    yield bytes
  }
}
