import { type FileHandle, open, rm, stat, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import type { SnapshotMeta, StorageError, StoredSnapshot } from '@coracle/raft-core'
import { checkSpaceForSnapshot, corruptionError } from '@coracle/raft-core/internal'
import { checkBytes } from '@coracle/raft-core/checks'
import { attempt, type OnError } from './errors.ts'
import { BackgroundSync, readFully, writeFully } from './files.ts'
import { lacksDescriptors, type WaitForSpace, retryOnExhaustion } from './full-disk.ts'
import type { Manifest, SnapshotInfo } from './manifest.ts'
import { syncDirectory } from './sync-directory.ts'

/** Snapshots are checksummed and read in chunks of this size. */
const CHUNK_BYTES = 256 << 10
const CHECKSUM_BYTES = 4
/** Sync incrementally, because one large fsync at the end would stall log writes. */
const CHUNKS_PER_SYNC = 16

export interface SnapshotParts {
  readonly location: string
  readonly manifest: Manifest
  readonly fsync: boolean
  readonly waitForSpace?: WaitForSpace | undefined
  readonly onError: OnError
}

/**
 * Stores each snapshot in its own file as 256 KiB chunks, each prefixed with a running CRC-32.
 * Updating the manifest commits the snapshot. The previous file is deleted once it has no readers.
 */
export class SnapshotFiles {
  readonly #parts: SnapshotParts
  #nextFile: number
  /** A partially written snapshot, kept so that an interrupted transfer can resume. */
  #unfinished: SnapshotWriter | null = null
  /** Reader count per file. */
  readonly #readers = new Map<number, number>()
  /** Releases abandoned readers when they are garbage-collected. */
  readonly #dropped = new FinalizationRegistry<() => void>((release) => release())
  readonly #removals = new Set<Promise<void>>()
  #isClosed = false

  private constructor(parts: SnapshotParts) {
    this.#parts = parts
    this.#nextFile = (parts.manifest.content.snapshot?.file ?? 0) + 1
  }

  /** Rejects if the latest snapshot file is missing or has the wrong size. */
  static async open(parts: SnapshotParts): Promise<SnapshotFiles> {
    const { location, manifest } = parts
    const { snapshot } = manifest.content
    if (snapshot !== null) {
      const name = snapshotName(snapshot.file)
      const found = await stat(join(location, name)).catch((error: NodeJS.ErrnoException) => {
        throw error.code === 'ENOENT'
          ? corruptionError(location, `${name} is missing`, error)
          : error
      })
      const pieces = Math.ceil(snapshot.bytes / CHUNK_BYTES)
      if (found.size !== snapshot.bytes + pieces * CHECKSUM_BYTES)
        throw corruptionError(location, `${name} has ${found.size} bytes, not the expected size`)
    }
    return new SnapshotFiles(parts)
  }

  get #newest(): SnapshotInfo | null {
    return this.#parts.manifest.content.snapshot
  }

  /** Writes a snapshot, resuming at byte offset `after`, and commits it as the latest snapshot. */
  async write(
    meta: SnapshotMeta,
    chunks: AsyncIterable<Uint8Array>,
    { after, isDisposable }: { readonly after: number; readonly isDisposable: boolean },
  ): Promise<void> {
    const { location, manifest, waitForSpace } = this.#parts
    const keptBytes = this.#unfinished?.bytes ?? 0
    if (after !== 0 && after !== keptBytes)
      throw new RangeError(`cannot resume after ${after} bytes: ${keptBytes} bytes were kept`)
    if (after === 0) await this.dropUnfinished()
    this.#unfinished ??= await attempt(location, () =>
      SnapshotWriter.create({ ...this.#parts, isDisposable }, this.#nextFile++),
    )
    const draft = this.#unfinished
    const name = snapshotName(draft.number)
    for await (const chunk of chunks) {
      checkBytes('a chunk', chunk)
      await attempt(location, () => draft.add(chunk), name)
    }
    await attempt(location, () => draft.finish(), name)
    this.#unfinished = null
    const old = this.#newest
    const snapshot = { file: draft.number, bytes: draft.bytes, meta }
    await retryOnExhaustion(waitForSpace, () => manifest.update({ snapshot }))
    if (old !== null) await this.#removeUnlessRead(old.file)
  }

  /** Deletes any partially written snapshot. */
  async dropUnfinished(): Promise<void> {
    const draft = this.#unfinished
    this.#unfinished = null
    await draft?.remove()
  }

  /** No files are deleted after closing, because another process may then own the directory. */
  async close(): Promise<void> {
    this.#isClosed = true
    await Promise.allSettled(this.#removals)
    await this.dropUnfinished()
  }

  read(): StoredSnapshot | null {
    const snapshot = this.#newest
    if (snapshot === null) return null
    const { file, meta, bytes } = snapshot
    this.#readers.set(file, (this.#readers.get(file) ?? 0) + 1)
    let isHeld = true
    const release = async (): Promise<void> => {
      if (!isHeld) return
      isHeld = false
      this.#readers.set(file, (this.#readers.get(file) ?? 0) - 1)
      await this.#removeUnlessRead(file)
    }
    const chunks = { [Symbol.asyncIterator]: () => this.#chunks(snapshot, release) }
    // If deletion fails, the file is cleaned up at the next startup.
    this.#dropped.register(chunks, () => {
      release().catch((error: StorageError) => this.#parts.onError(error, { isFatal: false }))
    })
    return { meta, bytes, chunks }
  }

  async *#chunks(
    { file, bytes }: SnapshotInfo,
    release: () => Promise<void>,
  ): AsyncGenerator<Uint8Array> {
    const { location, waitForSpace } = this.#parts
    const name = snapshotName(file)
    try {
      const handle = await attempt(location, () =>
        retryOnExhaustion(waitForSpace, () => open(join(location, name), 'r')),
      )
      try {
        let checksum = 0
        for (let read = 0, position = 0; read < bytes;) {
          const length = CHECKSUM_BYTES + Math.min(CHUNK_BYTES, bytes - read)
          const at = position
          const stored = await attempt(location, () => readFully(handle, at, length), name)
          const piece = stored.subarray(CHECKSUM_BYTES)
          checksum = crc32(piece, checksum)
          if (stored.byteLength < length || stored.readUInt32LE(0) !== checksum)
            throw corruptionError(location, `byte ${position} of ${name} cannot be read`)
          read += piece.byteLength
          position += length
          yield new Uint8Array(piece.buffer, piece.byteOffset, piece.byteLength)
        }
      } finally {
        await handle.close()
      }
    } finally {
      await release()
    }
  }

  async #removeUnlessRead(file: number): Promise<void> {
    if (this.#isClosed || file === this.#newest?.file || (this.#readers.get(file) ?? 0) > 0) return
    this.#readers.delete(file)
    const { location } = this.#parts
    const removal = attempt(location, () => rm(join(location, snapshotName(file)), { force: true }))
    this.#removals.add(removal)
    await removal.finally(() => this.#removals.delete(removal))
  }
}

interface WriterParts extends SnapshotParts {
  /** If true, the writer leaves space for the log, and does not wait for more. */
  readonly isDisposable: boolean
}

/** A snapshot that is being written. */
class SnapshotWriter {
  readonly number: number
  /** The number of bytes received. */
  bytes = 0
  readonly #path: string
  readonly #parts: WriterParts
  readonly #handle: FileHandle
  /** Buffer for the current chunk and its checksum. */
  readonly #chunk = Buffer.allocUnsafeSlow(CHECKSUM_BYTES + CHUNK_BYTES)
  #filled = 0
  #checksum = 0
  #chunkCount = 0
  readonly #sync: BackgroundSync | null

  private constructor(
    parts: WriterParts,
    file: { readonly number: number; readonly path: string; readonly handle: FileHandle },
  ) {
    this.#parts = parts
    this.number = file.number
    this.#path = file.path
    this.#handle = file.handle
    this.#sync = parts.fsync ? new BackgroundSync(file.handle) : null
  }

  static async create(parts: WriterParts, number: number): Promise<SnapshotWriter> {
    const path = join(parts.location, snapshotName(number))
    const handle = await retryOnExhaustion(parts.waitForSpace, () => open(path, 'w', 0o600))
    return new SnapshotWriter(parts, { number, path, handle })
  }

  async add(chunk: Uint8Array): Promise<void> {
    for (let at = 0; at < chunk.byteLength;) {
      const part = chunk.subarray(at, at + CHUNK_BYTES - this.#filled)
      this.#chunk.set(part, CHECKSUM_BYTES + this.#filled)
      at += part.byteLength
      this.#filled += part.byteLength
      if (this.#filled === CHUNK_BYTES) await this.#writeChunk()
    }
    this.bytes += chunk.byteLength
  }

  /** Flushes buffered data and resolves once the snapshot is durable. */
  async finish(): Promise<void> {
    if (this.#filled > 0) await this.#writeChunk()
    await this.#sync?.finish()
    await this.#handle.close()
    const { fsync, location, waitForSpace } = this.#parts
    if (fsync)
      await retryOnExhaustion(waitForSpace, () => syncDirectory(location), lacksDescriptors)
  }

  async remove(): Promise<void> {
    await this.#sync?.settled()
    await this.#handle.close()
    await rm(this.#path, { force: true })
  }

  async #writeChunk(): Promise<void> {
    const piece = this.#chunk.subarray(0, CHECKSUM_BYTES + this.#filled)
    this.#checksum = crc32(piece.subarray(CHECKSUM_BYTES), this.#checksum)
    piece.writeUInt32LE(this.#checksum)
    const position = this.#chunkCount * this.#chunk.byteLength
    const { location, waitForSpace, isDisposable } = this.#parts
    const fileSystem = isDisposable && position > 0 && (await statfs(location).catch(() => null))
    if (fileSystem) checkSpaceForSnapshot(location, fileSystem, position)
    await retryOnExhaustion(isDisposable ? undefined : waitForSpace, () =>
      writeFully(this.#handle, piece, position),
    )
    this.#filled = 0
    this.#chunkCount += 1
    if (this.#chunkCount % CHUNKS_PER_SYNC === 0) await this.#sync?.begin()
  }
}

function snapshotName(number: number): string {
  return `snapshot-${number}`
}
