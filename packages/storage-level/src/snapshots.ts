import type { SnapshotMeta } from '@coracle/raft-core'
import {
  type Reader,
  readSnapshotMeta,
  type SnapshotDraft,
  SnapshotManager,
  type SnapshotMedium,
  type Warn,
  type Writer,
  writeSnapshotMeta,
} from '@coracle/raft-core/internal'
import type { Keyspace } from './database.ts'
import type { GarbageCollector } from './garbage-collector.ts'
import { CHUNK_KEYS, chunkKeys, numberIn, SNAPSHOT_KEY } from './keys.ts'
import { ChunkWriter, readChunks } from './snapshot-chunks.ts'
import type { SnapshotFile, SnapshotOutput } from './snapshot-files.ts'
import type { WriteSequence } from './write-sequence.ts'

interface SnapshotRecord {
  readonly meta: SnapshotMeta
  readonly generation: number
  readonly chunkCount: number
  readonly bytes: number
  /** Null if the data is in the database. */
  readonly file: SnapshotFile | null
}

interface Dependencies {
  readonly database: Keyspace
  readonly writes: WriteSequence
  readonly collector: GarbageCollector
}

const abandonedReaders = new FinalizationRegistry<[close: () => Promise<void>, warn: Warn]>(
  ([close, warn]) => {
    close().catch((error: Error) => warn(error.message, 'CLEANUP_FAILED'))
  },
)

export type Snapshots = SnapshotManager<SnapshotRecord>

/** Loads the latest snapshot's record, and deletes the data that a crash has left of other snapshots. */
export async function openSnapshots(parts: Dependencies): Promise<Snapshots> {
  const { database, writes, collector } = parts
  const { files } = database
  let newest = (await writes.readRecord(SNAPSHOT_KEY, readSnapshotRecord)) ?? null
  const [last] = await database.keys(CHUNK_KEYS, { limit: 1, reverse: true })
  const kept = newest?.generation ?? 0
  const used = Math.max(last === undefined ? 0 : numberIn(last), kept)
  const { file = null, bytes = 0 } = newest ?? {}
  if (file !== null && !(await files.verify(kept, bytes, file))) {
    await writes.write((batch) => batch.deleteRecord(SNAPSHOT_KEY))
    newest = null
  }
  await files.removeAllExcept(newest?.file ? kept : null)
  if (last !== undefined && kept > 0) collector.add(chunkKeys(0, kept))
  if (used > kept) collector.add(chunkKeys(kept + 1, used + 1))
  // A file that could not be deleted must not be taken for that of a new snapshot.
  const next = Math.max(used, files.lastGeneration) + 1
  return new SnapshotManager(new LevelSnapshots(parts, next), newest)
}

/**
 * Each snapshot is written under a new generation number, then committed with one small atomic write. A
 * large one goes to a file, because the engine's compactions would copy it, and delay freeing its space.
 */
class LevelSnapshots implements SnapshotMedium<SnapshotRecord> {
  readonly #parts: Dependencies
  #nextGeneration: number

  constructor(parts: Dependencies, nextGeneration: number) {
    this.#parts = parts
    this.#nextGeneration = nextGeneration
  }

  async create({
    isDisposable,
  }: {
    readonly isDisposable: boolean
  }): Promise<SnapshotDraft<SnapshotRecord>> {
    const { files } = this.#parts.database
    const checkDatabase = (): Promise<void> => this.#parts.writes.write(() => {})
    const generation = this.#nextGeneration++
    const inline = new ChunkWriter({ ...this.#parts, generation })
    let output: SnapshotOutput = inline
    return {
      async add(chunk) {
        if (output === inline && inline.buffered.length + chunk.length > files.maxInlineBytes) {
          output = await files.create(generation, isDisposable, checkDatabase)
          await output.add(inline.buffered)
        }
        await output.add(chunk)
      },
      async finish({ meta, bytes }) {
        const file = await output.finish()
        return { meta, generation, chunkCount: inline.chunkCount, bytes, file }
      },
      discard: () => output.discard(),
    }
  }

  commit(snapshot: SnapshotRecord): Promise<void> {
    return this.#parts.writes.write((batch) =>
      batch.putRecord(SNAPSHOT_KEY, (writer) => writeSnapshotRecord(writer, snapshot)),
    )
  }

  read(snapshot: SnapshotRecord): AsyncIterable<Uint8Array> {
    const { database } = this.#parts
    const { file, generation, bytes } = snapshot
    return file === null
      ? readChunks(database, snapshot)
      : database.files.read(generation, bytes, file.isDisposable)
  }

  async retire({ file, generation }: SnapshotRecord): Promise<void> {
    if (file?.isDisposable === false) await this.#parts.database.files.retire(generation)
  }

  async remove({ file, generation }: SnapshotRecord): Promise<void> {
    const { database, collector } = this.#parts
    if (file === null) collector.add(chunkKeys(generation, generation + 1))
    else await database.files.remove(generation)
  }

  closeIfAbandoned(reader: object, close: () => Promise<void>): void {
    abandonedReaders.register(reader, [close, this.#parts.database.warn])
  }
}

/** Releases before 0.9 reject the last field, so they cannot take a snapshot in a file for an empty one. */
function writeSnapshotRecord(writer: Writer, snapshot: SnapshotRecord): void {
  writer.u64(snapshot.generation)
  // Release 0.9 ignores this field if there is a file, but would reject an additional one.
  writer.u64(snapshot.file?.checksum ?? snapshot.chunkCount)
  writer.u64(snapshot.bytes)
  writeSnapshotMeta(writer, snapshot.meta)
  if (snapshot.file !== null) writer.boolean(snapshot.file.isDisposable)
}

function readSnapshotRecord(reader: Reader): SnapshotRecord {
  const generation = reader.u64()
  const countOrChecksum = reader.u64()
  const bytes = reader.u64()
  const meta = readSnapshotMeta(reader)
  const file =
    reader.remaining === 0 ? null : { isDisposable: reader.boolean(), checksum: countOrChecksum }
  return { generation, chunkCount: file === null ? countOrChecksum : 0, bytes, meta, file }
}
