import { FILE_HEADER } from './blocks.ts'
import { type Disk, type FileInfo, StoredFile } from './stored-file.ts'

export type FileKind = 'checkpoint' | 'index' | 'segments'

/**
 * The files of one state machine. A name has a kind and a number higher than that of all files
 * before it. Files that are not used any more are removed.
 */
export class StateDirectory {
  readonly #disk: Disk
  readonly #existing = new Map<string, StoredFile>()
  #lastNumber = 0

  constructor(disk: Disk) {
    this.#disk = disk
  }

  /** Finds all files. Returns the newest checkpoint, whose size is not known, or null. */
  async open(): Promise<StoredFile | null> {
    let newest: StoredFile | null = null
    for (const name of await this.#disk.files.names()) {
      const file = this.#add({ name, bytes: Infinity, blocksAt: FILE_HEADER.byteLength })
      const number = numberOf(name)
      if (name.startsWith('checkpoint-') && number > numberOf(newest?.name ?? '')) newest = file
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
    for (const file of this.#existing.values()) bytes += recordBytesOf(file)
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
    await this.#disk.files.write(name, measured(chunks, size, signal))
    return this.#add({ name, bytes: size.bytes, blocksAt: layout.blocksAt })
  }

  /** Returns all other files, which the caller removes. */
  keepOnly(used: ReadonlySet<StoredFile>): readonly StoredFile[] {
    const unused = [...this.#existing.values()].filter((file) => !used.has(file))
    for (const { name } of unused) this.#existing.delete(name)
    return unused
  }
}

/** The size of the records of all segments in a file. */
export function recordBytesOf({ blocksAt }: FileInfo): number {
  return blocksAt - FILE_HEADER.byteLength
}

/** 0 for a name of another form. */
function numberOf(name: string): number {
  return Number(/-(\d{1,15})$/.exec(name)?.[1] ?? 0)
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
