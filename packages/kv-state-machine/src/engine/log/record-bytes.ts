import { assert } from '@coracle/raft-core'
import type { StoredFile } from '../files/stored-file.ts'
import { view } from './record.ts'

/** Where the records of a segment are in a file. */
export interface FileExtent {
  readonly file: StoredFile
  /** The index of the segment in the file. */
  readonly at: number
  /** The offset of its first record. */
  readonly offset: number
  /** The size of its records. */
  readonly length: number
}

const NONE = new Uint8Array(0)

/**
 * The records of a segment: in memory, in a file, or both. Copies of the segment share them. They
 * are only appended, so views of them stay valid.
 */
export class RecordBytes {
  /** The size of all records. */
  length = 0
  /** The records up to this offset have their checksums. */
  sealedBytes = 0
  /** Null if the records are only in a file. */
  #memory: Uint8Array | null
  #extent: FileExtent | null = null

  /** The size that counts for the store, the same wherever the records are. */
  allocatedBytes: number

  private constructor(memory: Uint8Array | null, allocatedBytes: number) {
    this.#memory = memory
    this.allocatedBytes = allocatedBytes
  }

  static ofSize(bytes: number): RecordBytes {
    return new RecordBytes(new Uint8Array(bytes), bytes)
  }

  /** Records with their checksums. */
  static of(bytes: Uint8Array): RecordBytes {
    const records = new RecordBytes(bytes, bytes.length)
    records.length = bytes.length
    records.sealedBytes = bytes.length
    return records
  }

  static at(extent: FileExtent): RecordBytes {
    const records = new RecordBytes(null, extent.length)
    records.length = extent.length
    records.sealedBytes = extent.length
    records.#extent = extent
    return records
  }

  get isInMemory(): boolean {
    return this.#memory !== null
  }

  /** Where the records up to `end` are in a file, or null. */
  findExtent(end: number = this.length): FileExtent | null {
    return this.#extent !== null && this.#extent.length >= end ? this.#extent : null
  }

  /** The buffer, large enough for records up to `end`. Only records in memory can grow. */
  reserve(end: number, mostBytes: number): Uint8Array {
    const memory = this.#memory ?? NONE
    if (end <= memory.byteLength) return memory
    const grown = new Uint8Array(Math.max(end, Math.min(memory.byteLength * 4, mostBytes)))
    grown.set(memory.subarray(0, this.length))
    this.#memory = grown
    this.allocatedBytes = grown.byteLength
    return grown
  }

  /** A part of records that are in memory. */
  view(start: number, end: number): Uint8Array {
    assert(this.#memory !== null, 'records are fetched before they are read')
    return view(this.#memory, start, end - start)
  }

  /** Keeps a copy in memory that was read from the file. */
  load(bytes: Uint8Array): void {
    this.#memory ??= bytes
  }

  /**
   * Notes that the first `extent.length` bytes are durable in a file. An earlier file is forgotten.
   */
  storedAt(extent: FileExtent): void {
    assert(extent.length <= this.length, 'a file has no more records than its segment')
    this.#extent = extent
  }

  /** Releases the memory if all records are in a file. */
  evict(): void {
    if (this.findExtent() !== null) this.#memory = null
  }

  /** The extent of records that are not in memory. */
  get extent(): FileExtent {
    assert(this.#extent !== null, 'records are in memory or in a file')
    return this.#extent
  }
}
