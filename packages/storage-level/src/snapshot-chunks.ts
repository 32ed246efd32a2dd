/** Snapshot data in the database: a small snapshot, or any snapshot that an earlier release has stored there. */
import { Writer } from '@coracle/raft-core/internal'
import type { Keyspace } from './database.ts'
import type { GarbageCollector } from './garbage-collector.ts'
import { chunkKey, chunkKeys } from './keys.ts'
import type { SnapshotOutput } from './snapshot-files.ts'

interface Dependencies {
  readonly database: Keyspace
  readonly collector: GarbageCollector
  readonly generation: number
}

/** Buffers a small snapshot, and writes it as one chunk when it is finished. */
export class ChunkWriter implements SnapshotOutput {
  chunkCount = 0
  readonly #parts: Dependencies
  readonly #buffer = new Writer()

  constructor(parts: Dependencies) {
    this.#parts = parts
  }

  get buffered(): Uint8Array {
    return this.#buffer.since(0)
  }

  async add(data: Uint8Array): Promise<void> {
    this.#buffer.raw(data)
  }

  async finish(): Promise<null> {
    const { database, generation } = this.#parts
    const data = this.buffered
    if (data.byteLength === 0) return null
    this.chunkCount = 1
    const key = chunkKey(generation, 0)
    await database.write((batch) => batch.put(key, (writer) => writer.raw(data), data.byteLength))
    return null
  }

  async discard(): Promise<void> {
    const { collector, generation } = this.#parts
    if (this.chunkCount > 0) collector.add(chunkKeys(generation, generation + 1))
  }
}

/** Releases before 2.1 also stored large snapshots here, in several chunks. */
export async function* readChunks(
  database: Keyspace,
  stored: { readonly generation: number; readonly chunkCount: number; readonly bytes: number },
): AsyncGenerator<Uint8Array> {
  let bytes = 0
  for (let chunk = 0; chunk < stored.chunkCount; chunk++) {
    const key = chunkKey(stored.generation, chunk)
    const data = await database.read(key, (reader) => reader.raw(reader.remaining))
    if (data === undefined) throw database.corruption(`chunk ${chunk} of the snapshot is missing`)
    bytes += data.byteLength
    yield data
  }
  if (bytes !== stored.bytes)
    throw database.corruption(`the snapshot has ${bytes} bytes instead of ${stored.bytes}`)
}
