import { type StateFiles, StorageError } from '@coracle/raft-core'

/** Thrown when a frozen view is read whose file was removed: the data has moved. */
export class FileRemovedError extends Error {
  override readonly name = 'FileRemovedError'
}

export interface FileInfo {
  readonly name: string
  readonly bytes: number
  /** The offset of the first block, of those that a start reads. */
  readonly blocksAt: number
}

/** The files of a state machine. */
export interface Disk {
  readonly files: StateFiles
  readonly onCorruption: (error: StorageError) => void
}

/** A file of the state, which never changes. */
export class StoredFile implements FileInfo {
  readonly name: string
  readonly bytes: number
  readonly blocksAt: number
  readonly #disk: Disk
  #isRemoved = false

  constructor(disk: Disk, { name, bytes, blocksAt }: FileInfo) {
    this.#disk = disk
    this.name = name
    this.bytes = bytes
    this.blocksAt = blocksAt
  }

  /** Returns a promise if the disk is slow. */
  read(offset: number, length: number): Uint8Array | Promise<Uint8Array> {
    this.#checkExists()
    return this.#disk.files.read(this.name, offset, length)
  }

  readNow(offset: number, length: number): Uint8Array {
    this.#checkExists()
    return this.#disk.files.readNow(this.name, offset, length)
  }

  corruptedAt(offset: number): StorageError {
    return this.corrupted(`cannot be read at byte ${offset}`)
  }

  /** Reports the corruption, and returns the error for the reader that has found it. */
  corrupted(how: string): StorageError {
    const error = this.#error('CORRUPT', `is corrupted: the file ${this.name} ${how}`)
    this.#disk.onCorruption(error)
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
      location: this.#disk.files.location ?? 'of the state',
    })
  }

  async remove(): Promise<void> {
    this.#isRemoved = true
    await this.#disk.files.remove(this.name)
  }

  #checkExists(): void {
    if (this.#isRemoved) throw new FileRemovedError(`the file ${this.name} was removed`)
  }
}
