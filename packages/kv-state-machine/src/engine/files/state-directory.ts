import { Mutex } from '../../tasks/mutex.ts'
import { FILE_HEADER } from './blocks.ts'
import type { Disk } from './disk.ts'
import { type FileInfo, StoredFile } from './stored-file.ts'

export type FileKind = 'checkpoint' | 'index' | 'segments'

/**
 * Creates, tracks and deletes a state machine's files. Names have the form `<kind>-<number>`, with
 * monotonically increasing numbers.
 */
export class StateDirectory {
  readonly #disk: Disk
  readonly #existing = new Map<string, StoredFile>()
  /** Unreferenced files that will be deleted once no reader pins them. */
  readonly obsolete: Set<StoredFile> = new Set()
  readonly #removals = new Mutex()
  #isClosed = false
  #lastNumber = 0

  constructor(disk: Disk) {
    this.#disk = disk
  }

  /**
   * Lists the directory and returns the latest checkpoint file, or null if there is none. File
   * sizes are not known at this stage.
   */
  async open(): Promise<StoredFile | null> {
    let newest: StoredFile | null = null
    for (const name of await this.#disk.names()) {
      const file = this.#add({ name, bytes: Infinity, blocksAt: FILE_HEADER.byteLength })
      const { number } = file
      if (name.startsWith('checkpoint-') && number > (newest?.number ?? 0)) newest = file
      // Include unused files when finding the highest file number, so that new files get unique
      // names.
      this.#lastNumber = Math.max(this.#lastNumber, number)
    }
    return newest
  }

  /** Registers a file referenced by a checkpoint. Throws if the file is missing. */
  named(info: FileInfo): StoredFile {
    if (!this.#existing.has(info.name))
      throw new StoredFile(this.#disk, info).corrupted('is missing')
    return this.#add(info)
  }

  /** Total size of the records in all files. */
  get recordBytes(): number {
    let bytes = 0
    for (const file of this.#existing.values()) bytes += countRecordBytes(file)
    return bytes
  }

  #add(info: FileInfo): StoredFile {
    const file = new StoredFile(this.#disk, info)
    this.#existing.set(info.name, file)
    return file
  }

  /**
   * Writes a file and resolves once it is durable. The `chunks` generator may fill in `layout` as
   * it runs.
   */
  async create(
    kind: FileKind,
    chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
    signal: AbortSignal,
    layout: { readonly blocksAt: number } = { blocksAt: FILE_HEADER.byteLength },
  ): Promise<StoredFile> {
    this.#lastNumber += 1
    const name = `${kind}-${this.#lastNumber}`
    const size = { bytes: 0 }
    await this.#disk.write(name, measured(chunks, size, signal))
    return this.#add({ name, bytes: size.bytes, blocksAt: layout.blocksAt })
  }

  /** Marks every file not in `used` as obsolete. */
  keepOnly(used: ReadonlySet<StoredFile>): void {
    for (const file of this.#existing.values()) if (!used.has(file)) this.obsolete.add(file)
  }

  /** Deletes obsolete files. Pinned files are deleted when their last pin is released. */
  async removeObsolete(signal: AbortSignal): Promise<void> {
    for (const file of Array.from(this.obsolete)) {
      if (signal.aborted) return
      file.whenUnpinned(() => {
        this.#remove(file).catch((error: unknown) => this.#disk.backgroundFailed(error))
      })
      await this.#remove(file)
    }
  }

  /** Stops deleting files and waits for any in-flight deletion. */
  close(): Promise<void> {
    this.#isClosed = true
    return this.#removals.run(async () => {})
  }

  /** Deletions are serialized so that they do not starve the Raft log of disk I/O. */
  #remove(file: StoredFile): Promise<void> {
    return this.#removals.run(async () => {
      // Check for pins again, because a reader may have pinned the file while this call waited for
      // the mutex. Nothing is awaited between this check and the start of the deletion, so there is
      // no race.
      if (this.#isClosed || file.isPinned || !this.obsolete.delete(file)) return
      // If deletion fails, keep tracking the file so that the next checkpoint retries it.
      if (await file.remove()) this.#existing.delete(file.name)
    })
  }
}

/** Returns the total size of the records in a file. */
export function countRecordBytes({ blocksAt }: FileInfo): number {
  return blocksAt - FILE_HEADER.byteLength
}

async function* measured(
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  size: { bytes: number },
  signal: AbortSignal,
): AsyncGenerator<Uint8Array, void, undefined> {
  for await (const chunk of chunks) {
    signal.throwIfAborted()
    size.bytes += chunk.byteLength
    yield chunk
  }
}
