import { assert, StorageError } from '@coracle/raft-core'
import type { Sequence } from '../ref.ts'
import type { DiskFault } from './disk-health.ts'
import type { Disk } from './disk.ts'

export interface FileInfo {
  readonly name: string
  readonly bytes: number
  /** The offset of the first block, of those that a start reads. */
  readonly blocksAt: number
}

/** A file of the state, which never changes. */
export class StoredFile implements FileInfo {
  readonly name: string
  readonly bytes: number
  readonly blocksAt: number
  /** The number in its name; 0 for a name of another form. */
  readonly number: number
  readonly #disk: Disk
  #pins = 0
  /** Removes an obsolete file that readers still pin. */
  #onUnpinned: (() => void) | null = null
  #isRemoved = false

  constructor(disk: Disk, { name, bytes, blocksAt }: FileInfo) {
    this.#disk = disk
    this.name = name
    this.number = Number(/-(\d{1,15})$/.exec(name)?.[1] ?? 0)
    this.bytes = bytes
    this.blocksAt = blocksAt
  }

  /** Returns a promise if the disk is slow. */
  read(offset: number, length: number, into?: Uint8Array): Uint8Array | Promise<Uint8Array> {
    return this.#disk.read(this.name, offset, length, into)
  }

  readNow(offset: number, length: number): Uint8Array {
    return this.#disk.readNow(this.name, offset, length)
  }

  corruptedAt(offset: number): StorageError {
    return this.corrupted(`cannot be read at byte ${offset}`)
  }

  /** Reports a corrupted record. Dead records never stop a member. */
  corruptedRecord(offset: number, sequence: Sequence): Pick<DiskFault, 'error' | 'isFatal'> {
    if (!this.#disk.isCompacted(sequence)) return { error: this.corruptedAt(offset), isFatal: true }
    const how = `cannot be read at byte ${offset}, in a record that is compacted`
    return { error: this.corrupted(how, false), isFatal: false }
  }

  /** Reports the corruption, and returns the error for the reader that has found it. */
  corrupted(how: string, isFatal: boolean = true): StorageError {
    const error = this.#error('CORRUPT', `is corrupted: the file ${this.name} ${how}`)
    this.#disk.report({ kind: 'corruption', file: this.name, error, isFatal })
    return error
  }

  newerFormat(): StorageError {
    return this.#error(
      'NEWER_FORMAT',
      `has a newer format in ${this.name}: run the version that wrote it`,
    )
  }

  #error(code: StorageError['code'], message: string): StorageError {
    return new StorageError(code, message, {
      location: this.#disk.location,
    })
  }

  get isRemoved(): boolean {
    return this.#isRemoved
  }

  get isPinned(): boolean {
    return this.#pins > 0
  }

  /** Keeps the file until {@link unpin}. */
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

  /** Resolves with whether the file is gone. */
  remove(): Promise<boolean> {
    this.#isRemoved = true
    return this.#disk.remove(this.name)
  }
}
