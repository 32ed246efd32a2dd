import { StorageError } from '@coracle/raft-core'
import { assert } from '@coracle/raft-core/internal'
import type { Sequence } from '../ref.ts'
import type { DiskFault } from './disk-health.ts'
import type { Disk } from './disk.ts'

export interface FileInfo {
  readonly name: string
  readonly bytes: number
  /** The file offset at which the metadata blocks start. These blocks are loaded at startup. */
  readonly blocksAt: number
}

/** An immutable state file. */
export class StoredFile implements FileInfo {
  readonly name: string
  readonly bytes: number
  readonly blocksAt: number
  /** The numeric suffix of the file name, or 0 if it has none. */
  readonly number: number
  readonly #disk: Disk
  #pins = 0
  /** A callback that deletes the file once no reader has it pinned. */
  #onUnpinned: (() => void) | null = null
  #isRemoved = false

  constructor(disk: Disk, { name, bytes, blocksAt }: FileInfo) {
    this.#disk = disk
    this.name = name
    this.number = Number(/-(\d{1,15})$/.exec(name)?.[1] ?? 0)
    this.bytes = bytes
    this.blocksAt = blocksAt
  }

  /**
   * Reads part of the file. Normally returns the bytes synchronously, but returns a promise when
   * the disk is slow.
   */
  read(offset: number, length: number, into?: Uint8Array): Uint8Array | Promise<Uint8Array> {
    return this.#disk.read(this.name, offset, length, into)
  }

  readNow(offset: number, length: number): Uint8Array {
    return this.#disk.readNow(this.name, offset, length)
  }

  corruptedAt(offset: number): StorageError {
    return this.corrupted(`cannot be read at byte ${offset}`)
  }

  /**
   * Reports a corrupt record. The error is fatal, unless the record has been compacted and is no
   * longer needed.
   */
  corruptedRecord(offset: number, sequence: Sequence): Pick<DiskFault, 'error' | 'isFatal'> {
    if (!this.#disk.isCompacted(sequence)) return { error: this.corruptedAt(offset), isFatal: true }
    const how = `cannot be read at byte ${offset}, in a compacted record`
    return { error: this.corrupted(how, false), isFatal: false }
  }

  /** Reports corruption and returns an error for the caller to throw. */
  corrupted(how: string, isFatal: boolean = true): StorageError {
    const reason = isFatal ? undefined : 'obsolete-data'
    const error = this.#error('CORRUPT', `is corrupted: the file ${this.name} ${how}`, reason)
    this.#disk.report({ kind: 'corruption', file: this.name, error, isFatal })
    return error
  }

  newerFormat(): StorageError {
    return this.#error(
      'NEWER_FORMAT',
      `has a newer format in ${this.name}: run the version that wrote it`,
    )
  }

  #error(
    code: StorageError['code'],
    message: string,
    reason?: StorageError['reason'],
  ): StorageError {
    return new StorageError(code, message, { location: this.#disk.location, reason })
  }

  get isRemoved(): boolean {
    return this.#isRemoved
  }

  get isPinned(): boolean {
    return this.#pins > 0
  }

  /** Prevents deletion until {@link unpin} is called. */
  pin(): void {
    this.#pins += 1
  }

  unpin(): void {
    assert(this.#pins > 0, 'a file is unpinned once for each pin')
    this.#pins -= 1
    if (this.#pins === 0 && !this.#isRemoved) this.#onUnpinned?.()
  }

  whenUnpinned(listener: () => void): void {
    this.#onUnpinned = listener
  }

  /** Deletes the file and returns whether it succeeded. */
  remove(): Promise<boolean> {
    this.#isRemoved = true
    return this.#disk.remove(this.name)
  }
}
