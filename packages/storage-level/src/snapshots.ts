import type { SnapshotMeta, StoredSnapshot } from '@coracle/raft-core'
import { isDiskFull } from '@coracle/raft-core/internal'
import { checkBytes } from '@coracle/raft-core/checks'
import {
  type Reader,
  readSnapshotMeta,
  type Writer,
  writeSnapshotMeta,
} from '@coracle/raft-core/codec'
import type { Keyspace } from './database.ts'
import { CHUNK_KEYS, chunkKey, chunkKeys, numberIn, SNAPSHOT_KEY } from './keys.ts'
import type { WriteSequence } from './write-sequence.ts'
import type { GarbageCollector } from './garbage-collector.ts'

/** Chunk size: large enough to amortize each fsync, but small enough not to stall appends. */
const CHUNK_BYTES = 256 << 10

interface StoredMeta {
  readonly meta: SnapshotMeta
  readonly generation: number
  readonly chunkCount: number
  readonly bytes: number
}

/**
 * Stores snapshots in LevelDB. Each is written under a new generation number, then committed with
 * one small atomic write. The previous snapshot is deleted once it has no readers.
 */
export class LevelSnapshots {
  readonly #database: Keyspace
  readonly #writes: WriteSequence
  readonly #collector: GarbageCollector
  #newest: StoredMeta | null
  #nextGeneration: number
  /** A partially written snapshot, kept so that an interrupted transfer can resume. */
  #unfinished: SnapshotWriter | null = null
  /** Reader count per snapshot generation. */
  readonly #readers = new Map<number, number>()
  /** Releases abandoned readers when they are garbage-collected. */
  readonly #dropped = new FinalizationRegistry<() => void>((release) => release())

  private constructor(
    parts: {
      readonly database: Keyspace
      readonly writes: WriteSequence
      readonly collector: GarbageCollector
    },
    newest: StoredMeta | null,
    nextGeneration: number,
  ) {
    this.#database = parts.database
    this.#writes = parts.writes
    this.#collector = parts.collector
    this.#newest = newest
    this.#nextGeneration = nextGeneration
  }

  /** Loads the latest snapshot's metadata and deletes orphaned chunks left by a crash. */
  static async open(
    database: Keyspace,
    writes: WriteSequence,
    collector: GarbageCollector,
  ): Promise<LevelSnapshots> {
    const newest = (await writes.readRecord(SNAPSHOT_KEY, readStoredMeta)) ?? null
    const [last] = await database.keys(CHUNK_KEYS, { limit: 1, reverse: true })
    const used = Math.max(last === undefined ? 0 : numberIn(last), newest?.generation ?? 0)
    const kept = newest?.generation ?? 0
    collector.add(chunkKeys(0, kept))
    collector.add(chunkKeys(kept + 1, used + 1))
    return new LevelSnapshots({ database, writes, collector }, newest, used + 1)
  }

  get newest(): SnapshotMeta | null {
    return this.#newest?.meta ?? null
  }

  /** Writes a snapshot, resuming at byte offset `after`, and commits it as the latest snapshot. */
  async write(
    meta: SnapshotMeta,
    chunks: AsyncIterable<Uint8Array>,
    { after, isDisposable }: { readonly after: number; readonly isDisposable: boolean },
  ): Promise<void> {
    const keptBytes = this.#unfinished?.bytes ?? 0
    if (after !== 0 && after !== keptBytes)
      throw new RangeError(`cannot resume after ${after} bytes: ${keptBytes} bytes are kept`)
    if (after === 0) this.dropUnfinished()
    const draft =
      this.#unfinished ?? new SnapshotWriter(this.#database, this.#nextGeneration++, isDisposable)
    this.#unfinished = draft
    for await (const chunk of chunks) {
      checkBytes('a chunk', chunk)
      await draft.add(chunk).catch((error: unknown) => this.#freeSpace(draft, error))
    }
    const stored = { meta, ...(await draft.finish()) }
    this.#unfinished = null
    await this.#writes.write((batch) =>
      batch.putRecord(SNAPSHOT_KEY, (writer) => writeStoredMeta(writer, stored)),
    )
    const old = this.#newest
    this.#newest = stored
    if (old !== null) this.#removeUnlessRead(old.generation)
  }

  /** Rethrows `error`. Deleting the chunks of a snapshot that did not fit would not free their space. */
  async #freeSpace({ generation }: SnapshotWriter, error: unknown): Promise<never> {
    if (!isDiskFull(error)) throw error
    this.#unfinished = null
    await this.#collector.reclaim([chunkKeys(generation, generation + 1)])
    throw error
  }

  /** Discards any partially written snapshot. */
  dropUnfinished(): void {
    if (this.#unfinished === null) return
    const { generation } = this.#unfinished
    this.#unfinished = null
    this.#collector.add(chunkKeys(generation, generation + 1))
  }

  read(): StoredSnapshot | null {
    const stored = this.#newest
    if (stored === null) return null
    const { generation } = stored
    this.#readers.set(generation, (this.#readers.get(generation) ?? 0) + 1)
    let held = true
    const release = (): void => {
      if (!held) return
      held = false
      this.#readers.set(generation, (this.#readers.get(generation) ?? 0) - 1)
      this.#removeUnlessRead(generation)
    }
    const chunks = { [Symbol.asyncIterator]: () => this.#chunks(stored, release) }
    this.#dropped.register(chunks, release)
    return { meta: stored.meta, bytes: stored.bytes, chunks }
  }

  async *#chunks(stored: StoredMeta, release: () => void): AsyncGenerator<Uint8Array> {
    try {
      let bytes = 0
      for (let chunk = 0; chunk < stored.chunkCount; chunk++) {
        const key = chunkKey(stored.generation, chunk)
        const piece = await this.#database.read(key, (reader) => reader.raw(reader.remaining))
        if (piece === undefined)
          throw this.#database.corruption(`chunk ${chunk} of the snapshot is missing`)
        bytes += piece.byteLength
        yield piece
      }
      if (bytes !== stored.bytes)
        throw this.#database.corruption(
          `the snapshot has ${bytes} bytes instead of ${stored.bytes}`,
        )
    } finally {
      release()
    }
  }

  #removeUnlessRead(generation: number): void {
    if (generation === this.#newest?.generation || (this.#readers.get(generation) ?? 0) > 0) return
    this.#readers.delete(generation)
    this.#collector.add(chunkKeys(generation, generation + 1))
  }
}

/** A snapshot being written in fixed-size chunks. */
class SnapshotWriter {
  readonly generation: number
  /** The number of bytes received so far. */
  bytes = 0
  readonly #database: Keyspace
  readonly #isDisposable: boolean
  #chunkCount = 0
  readonly #chunk: Uint8Array = new Uint8Array(CHUNK_BYTES)
  #filled = 0

  constructor(database: Keyspace, generation: number, isDisposable: boolean) {
    this.#database = database
    this.#isDisposable = isDisposable
    this.generation = generation
  }

  async add(chunk: Uint8Array): Promise<void> {
    for (let at = 0; at < chunk.byteLength;) {
      const part = chunk.subarray(at, at + CHUNK_BYTES - this.#filled)
      this.#chunk.set(part, this.#filled)
      at += part.byteLength
      this.#filled += part.byteLength
      if (this.#filled < CHUNK_BYTES) continue
      await this.#write()
      if (this.#isDisposable) await this.#database.checkSpace(this.#chunkCount * CHUNK_BYTES)
    }
    this.bytes += chunk.byteLength
  }

  /** Flushes the final partial chunk. */
  async finish(): Promise<Omit<StoredMeta, 'meta'>> {
    if (this.#filled > 0) await this.#write()
    return { generation: this.generation, chunkCount: this.#chunkCount, bytes: this.bytes }
  }

  /**
   * Writes and syncs one chunk. A single fsync at the end would miss earlier chunks if LevelDB
   * rotated its log file.
   */
  async #write(): Promise<void> {
    const key = chunkKey(this.generation, this.#chunkCount++)
    const piece = this.#chunk.subarray(0, this.#filled)
    this.#filled = 0
    await this.#database.write((batch) =>
      batch.put(key, (writer) => writer.raw(piece), piece.byteLength),
    )
  }
}

function writeStoredMeta(writer: Writer, stored: StoredMeta): void {
  writer.u64(stored.generation)
  writer.u64(stored.chunkCount)
  writer.u64(stored.bytes)
  writeSnapshotMeta(writer, stored.meta)
}

function readStoredMeta(reader: Reader): StoredMeta {
  const generation = reader.u64()
  const chunkCount = reader.u64()
  const bytes = reader.u64()
  return { generation, chunkCount, bytes, meta: readSnapshotMeta(reader) }
}
