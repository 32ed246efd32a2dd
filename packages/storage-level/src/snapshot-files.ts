/**
 * The files of large snapshots, which are named `snapshot-[GROUP-]GENERATION.data`. The database decides
 * which of them are in use, but it cannot be opened on a full disk. A file that no restart needs therefore
 * ends in `.tmp` instead: its snapshot is incomplete, replaced or disposable.
 */
import { crc32 } from 'node:zlib'
import { RaftError, StorageError } from '@coracle/raft-core'
import {
  checkSpaceForSnapshot,
  cleanupError,
  corruptionError,
  emitWarning,
  isDiskLow,
  missingSnapshotError,
  readSnapshotChecksum,
  readSnapshotFile,
  snapshotFileSize,
  SnapshotFileWriter,
  type Warn,
} from '@coracle/raft-core/internal'
import { ioFailed } from './errors.ts'
import type { FileSystem } from './file-system.ts'

export const SNAPSHOT_FILE: RegExp = /^snapshot-(?:(\d+)-)?(\d+)\.(data|tmp)$/

/** What a snapshot's record says about its file. */
export interface SnapshotFile {
  readonly isDisposable: boolean
  /** The checksum of all data, or 0 if it is unknown, because release 0.9 wrote the record. */
  readonly checksum: number
}

/** Receives the data of a snapshot. */
export interface SnapshotOutput {
  add(data: Uint8Array): Promise<void>
  /** Resolves when the data is durable, with null if it is in the database. */
  finish(): Promise<SnapshotFile | null>
  discard(): Promise<void>
}

/**
 * The generations that may have a file, by group, so that opening a group does not list the directory. A
 * separate directory has only the group null.
 */
type Index = Map<number | null, Set<number>>

interface SnapshotFilesOptions {
  readonly location: string
  readonly fileSystem: FileSystem
  readonly fsync: boolean
  readonly warn?: Warn | undefined
}

/**
 * Deletes the files that no restart needs, if the disk is nearly full or `engineError` reports an exceeded
 * quota. Returns whether there were any.
 */
export async function removeTemporaryFiles(
  location: string,
  fileSystem: FileSystem,
  {
    engineError,
    warn = emitWarning,
  }: { readonly engineError?: Error; readonly warn?: Warn | undefined } = {},
): Promise<boolean> {
  const space = await fileSystem.space()
  // `statfs` does not show a user's quota, and the engines report only the text of a system error.
  const isOverQuota = /quota exceeded/i.test(engineError?.message ?? '')
  if (!isOverQuota && (space === null || !isDiskLow(space))) return false
  const names = (await fileSystem.list()).filter((name) => SNAPSHOT_FILE.exec(name)?.[3] === 'tmp')
  for (const name of names)
    await fileSystem
      .remove(name)
      .catch((cause: unknown) =>
        warn(cleanupError(location, name, cause).message, 'CLEANUP_FAILED'),
      )
  return names.length > 0
}

/** The snapshot files of one storage. Checksums cover the name, so files cannot be exchanged. */
export class SnapshotFiles {
  readonly #options: SnapshotFilesOptions
  readonly #index: Index
  readonly #group: number | null
  readonly #parent: SnapshotFiles | null
  #isClosed = false

  private constructor(
    options: SnapshotFilesOptions,
    index: Index,
    owner: { readonly group: number; readonly parent: SnapshotFiles } | null,
  ) {
    this.#options = options
    this.#index = index
    this.#group = owner?.group ?? null
    this.#parent = owner?.parent ?? null
  }

  /** `names` is the content of the locked directory. */
  static of(options: SnapshotFilesOptions, names: readonly string[]): SnapshotFiles {
    const index: Index = new Map()
    for (const name of names) {
      const [, group, generation] = SNAPSHOT_FILE.exec(name) ?? []
      if (generation !== undefined)
        addTo(index, group === undefined ? null : Number(group), Number(generation))
    }
    return new SnapshotFiles(options, index, null)
  }

  /** The files of a group in this directory. */
  ofGroup(group: number): SnapshotFiles {
    return new SnapshotFiles(this.#options, this.#index, { group, parent: this })
  }

  get isEmpty(): boolean {
    return (this.#index.get(this.#group)?.size ?? 0) === 0
  }

  /** The highest generation that may have a file, or 0. */
  get lastGeneration(): number {
    return Math.max(0, ...(this.#index.get(this.#group) ?? []))
  }

  /** The size above which a snapshot gets a file. */
  get maxInlineBytes(): number {
    return this.#options.fileSystem.maxInlineBytes
  }

  /** `checkDatabase` rejects if the commit would fail, so that the file stays temporary in that case. */
  async create(
    generation: number,
    isDisposable: boolean,
    checkDatabase: () => Promise<void>,
  ): Promise<SnapshotOutput> {
    const { fileSystem, fsync } = this.#options
    const { base, data, temporary } = this.#names(generation)
    addTo(this.#index, this.#group, generation)
    const file = await this.#attempt(() => fileSystem.create(temporary))
    const write = async (bytes: Uint8Array, position: number): Promise<void> => {
      await this.#checkSpace(position + bytes.byteLength, isDisposable, bytes.byteLength)
      await file.append(bytes)
    }
    const sync = async (): Promise<void> => (fsync ? await file.sync() : undefined)
    const writer = new SnapshotFileWriter({ write, sync }, crc32(base))
    const finish = async (): Promise<SnapshotFile> => {
      await writer.finish()
      await file.close()
      if (!isDisposable) {
        await checkDatabase()
        await this.#attempt(() => fileSystem.rename(temporary, data))
      }
      if (fsync) await fileSystem.sync()
      return { isDisposable, checksum: writer.checksum }
    }
    const discard = async (): Promise<void> => {
      await writer.settled()
      await file.close()
      await this.remove(generation)
    }
    return {
      add: (chunk) => this.#attempt(() => writer.add(chunk)),
      finish: () => this.#attempt(finish),
      discard,
    }
  }

  /**
   * Rejects if a snapshot must not grow to `bytes`. It cannot simply be written until the disk is full,
   * because the database accepts no write after a failed one.
   */
  async #checkSpace(bytes: number, isDisposable: boolean, unwrittenBytes: number): Promise<void> {
    const { location, fileSystem } = this.#options
    const space = await fileSystem.space()
    if (space !== null)
      checkSpaceForSnapshot(location, space, bytes, isDisposable ? 2 : 1 / 4, unwrittenBytes)
  }

  /** Rejects if the file is missing or does not match its record. Returns false for a lost disposable one. */
  async verify(
    generation: number,
    bytes: number,
    { isDisposable, checksum }: SnapshotFile,
  ): Promise<boolean> {
    const { location, fileSystem } = this.#options
    const name = this.#names(generation)[isDisposable ? 'temporary' : 'data']
    const size = await this.#attempt(() => fileSystem.size(name))
    const hasSize = size === snapshotFileSize(bytes)
    if (hasSize && (checksum === 0 || checksum === (await this.#readChecksum(name, bytes))))
      return true
    if (isDisposable) return false
    if (size === null) throw missingSnapshotError(location, name)
    const what = hasSize
      ? 'has the checksum of another snapshot'
      : `has ${size} bytes, not the expected size`
    throw corruptionError(location, `${name} ${what}`)
  }

  #readChecksum(name: string, bytes: number): Promise<number | null> {
    return this.#attempt(async () => {
      const file = await this.#options.fileSystem.open(name)
      return file && (await readSnapshotChecksum(file, bytes).finally(() => file.close()))
    })
  }

  async *read(
    generation: number,
    bytes: number,
    isDisposable: boolean,
  ): AsyncGenerator<Uint8Array> {
    const { location, fileSystem } = this.#options
    const { base, data, temporary } = this.#names(generation)
    const file = await this.#attempt(
      async () => (await fileSystem.open(data)) ?? (await fileSystem.open(temporary)),
    )
    if (file === null && isDisposable)
      throw new StorageError('IO_FAILED', `has lost ${temporary}; restart the node`, { location })
    if (file === null) throw missingSnapshotError(location, data)
    try {
      yield* readSnapshotFile(
        {
          read: (at, length) => this.#attempt(() => file.read(at, length)),
          corruption: (at) => corruptionError(location, `byte ${at} of ${data} cannot be read`),
        },
        bytes,
        crc32(base),
      )
    } finally {
      await file.close()
    }
  }

  /** Marks the file of a replaced snapshot as temporary. It stays readable. */
  async retire(generation: number): Promise<void> {
    const { data, temporary } = this.#names(generation)
    await this.#cleanUp(data, () => this.#options.fileSystem.rename(data, temporary))
  }

  async remove(generation: number): Promise<void> {
    const { data, temporary } = this.#names(generation)
    for (const name of [data, temporary])
      if (!(await this.#cleanUp(name, () => this.#options.fileSystem.remove(name)))) return
    if (this.#isOpen) this.#index.get(this.#group)?.delete(generation)
  }

  async removeAllExcept(kept: number | null): Promise<void> {
    for (const generation of this.#index.get(this.#group) ?? [])
      if (generation !== kept) await this.remove(generation)
  }

  /** No file is changed afterwards, because another process may then own the directory. */
  close(): void {
    this.#isClosed = true
  }

  get #isOpen(): boolean {
    return !this.#isClosed && (this.#parent === null || this.#parent.#isOpen)
  }

  #names(generation: number): Record<'base' | 'data' | 'temporary', string> {
    const base = `snapshot-${this.#group === null ? '' : `${this.#group}-`}${generation}`
    return { base, data: `${base}.data`, temporary: `${base}.tmp` }
  }

  /** Returns whether the change was made. A failure is a warning, because the file only wastes space. */
  async #cleanUp(name: string, change: () => Promise<void>): Promise<boolean> {
    if (!this.#isOpen) return false
    try {
      await change()
      return true
    } catch (cause) {
      const { location, warn = emitWarning } = this.#options
      warn(cleanupError(location, name, cause).message, 'CLEANUP_FAILED')
      return false
    }
  }

  async #attempt<Result>(work: () => Promise<Result>): Promise<Result> {
    if (!this.#isOpen) throw new RaftError('STOPPED', 'the storage was disposed')
    try {
      return await work()
    } catch (cause) {
      throw ioFailed(this.#options.location, cause)
    }
  }
}

function addTo(index: Index, group: number | null, generation: number): void {
  index.set(group, (index.get(group) ?? new Set<number>()).add(generation))
}
