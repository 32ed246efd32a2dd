import { Mutex } from '../../tasks/mutex.ts'
import { FILE_HEADER } from './blocks.ts'
import type { Disk } from './disk.ts'
import { type FileInfo, StoredFile } from './stored-file.ts'

export type FileKind = 'checkpoint' | 'index' | 'segments'

/**
 * The files of one state machine. A name has a kind and a number higher than that of all files
 * before it. Files that are not used any more are removed.
 */
export class StateDirectory {
  readonly #disk: Disk
  readonly #existing = new Map<string, StoredFile>()
  /** Files that only readers may still need. */
  readonly obsolete: Set<StoredFile> = new Set()
  readonly #removals = new Mutex()
  #isClosed = false
  #lastNumber = 0

  constructor(disk: Disk) {
    this.#disk = disk
  }

  /** Finds all files. Returns the newest checkpoint, whose size is not known, or null. */
  async open(): Promise<StoredFile | null> {
    let newest: StoredFile | null = null
    for (const name of await this.#disk.names()) {
      const file = this.#add({ name, bytes: Infinity, blocksAt: FILE_HEADER.byteLength })
      const { number } = file
      if (name.startsWith('checkpoint-') && number > (newest?.number ?? 0)) newest = file
      // Files that no checkpoint names count too, so that a new file never gets the name of one
      // that is still there.
      this.#lastNumber = Math.max(this.#lastNumber, number)
    }
    return newest
  }

  /** A file that a checkpoint names. */
  named(info: FileInfo): StoredFile {
    if (!this.#existing.has(info.name))
      throw new StoredFile(this.#disk, info).corrupted('is missing')
    return this.#add(info)
  }

  /** The size of the records in all files. */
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

  /** Resolves when the file is durable. `chunks` may set the offset of the blocks until their end. */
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

  /** All other files become obsolete. */
  keepOnly(used: ReadonlySet<StoredFile>): void {
    for (const file of this.#existing.values()) if (!used.has(file)) this.obsolete.add(file)
  }

  /** Removes the obsolete files: now, or each when its last pin is released. */
  async removeObsolete(signal: AbortSignal): Promise<void> {
    for (const file of Array.from(this.obsolete)) {
      if (signal.aborted) return
      file.whenUnpinned(() => {
        this.#remove(file).catch((error: unknown) => this.#disk.backgroundFailed(error))
      })
      await this.#remove(file)
    }
  }

  /** Removes no more files, and resolves when a removal in progress has ended. */
  close(): Promise<void> {
    this.#isClosed = true
    return this.#removals.run(async () => {})
  }

  /** One at a time: thousands at once would take the disk from the log. */
  #remove(file: StoredFile): Promise<void> {
    return this.#removals.run(async () => {
      // A reader may have pinned the file while this call was queued. The check and the removal
      // from `obsolete` happen in one turn, so no pin can come between them.
      if (this.#isClosed || file.isPinned || !this.obsolete.delete(file)) return
      // A file whose removal fails stays known, and becomes obsolete again at the next checkpoint.
      if (await file.remove()) this.#existing.delete(file.name)
    })
  }
}

/** The size of the records of all segments in a file. */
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
