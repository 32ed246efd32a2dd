/** Snapshot data in the database: a small snapshot, or any snapshot that an earlier release has stored there. */
import { Writer } from '@coracle/raft-core/internal'
import type { Keyspace } from './database.ts'
import type { GarbageCollector } from './garbage-collector.ts'
import { chunkKey, chunkKeys } from './keys.ts'
import type { SnapshotOutput } from './snapshot-files.ts'

/** Chunk size: large enough to amortize each fsync, but small enough not to stall appends. */
const CHUNK_BYTES = 256 << 10

interface Dependencies {
  readonly database: Keyspace
  readonly collector: GarbageCollector
  readonly generation: number
}

/** Writes nothing until it has more than one chunk, or is finished. */
export class ChunkWriter implements SnapshotOutput {
  chunkCount = 0
  readonly #parts: Dependencies
  readonly #buffer = new Writer()

  constructor(parts: Dependencies) {
    this.#parts = parts
  }

  /** The data that has not been written yet. */
  get buffered(): Uint8Array {
    return this.#buffer.since(0)
  }

  async add(data: Uint8Array): Promise<void> {
    for (let at = 0; at < data.byteLength;) {
      if (this.#buffer.length === CHUNK_BYTES) await this.#write()
      const part = data.subarray(at, at + CHUNK_BYTES - this.#buffer.length)
      this.#buffer.raw(part)
      at += part.byteLength
    }
  }

  async finish(): Promise<null> {
    if (this.#buffer.length > 0) await this.#write()
    return null
  }

  async discard(): Promise<void> {
    const { collector, generation } = this.#parts
    if (this.chunkCount > 0) collector.add(chunkKeys(generation, generation + 1))
  }

  /**
   * Writes and syncs one chunk. A single fsync at the end would miss earlier chunks if LevelDB
   * rotated its log file.
   */
  async #write(): Promise<void> {
    const { database, generation } = this.#parts
    const key = chunkKey(generation, this.chunkCount++)
    const chunk = this.buffered
    await database.write((batch) => batch.put(key, (writer) => writer.raw(chunk), chunk.byteLength))
    this.#buffer.reset()
  }
}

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
