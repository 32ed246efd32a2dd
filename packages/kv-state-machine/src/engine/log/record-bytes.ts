import { assert } from '@coracle/raft-core/internal'
import type { StoredFile } from '../files/stored-file.ts'
import { view } from './record.ts'

/** The on-disk location of a segment's records. */
export interface FileExtent {
  readonly file: StoredFile
  /** The index of the segment in the file. */
  readonly at: number
  /** File offset of the segment's first record. */
  readonly offset: number
  /** Total size of the segment's records. */
  readonly length: number
}

const NONE = new Uint8Array(0)

/**
 * The raw bytes of a segment's records, stored in memory, on disk or both. All copies of a segment
 * share one instance. Bytes are only ever appended, so slices returned earlier remain valid.
 */
export class RecordBytes {
  length = 0
  /** The number of leading bytes whose records already have checksums. */
  sealedBytes = 0
  /** The in-memory buffer, or null if the records are only on disk. */
  #memory: Uint8Array | null
  #extent: FileExtent | null = null

  /**
   * The number of bytes that this segment contributes to the store's reported size. Evicting the
   * segment from memory does not change this value.
   */
  allocatedBytes: number

  private constructor(memory: Uint8Array | null, allocatedBytes: number) {
    this.#memory = memory
    this.allocatedBytes = allocatedBytes
  }

  static ofSize(bytes: number): RecordBytes {
    return new RecordBytes(new Uint8Array(bytes), bytes)
  }

  /** Wraps records that already have checksums. */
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

  /**
   * Returns the location of the records on disk, or null if fewer than `end` bytes have been
   * flushed.
   */
  findExtent(end: number = this.length): FileExtent | null {
    return this.#extent !== null && this.#extent.length >= end ? this.#extent : null
  }

  /** Grows the buffer to at least `end` bytes and returns it. The records must be in memory. */
  reserve(end: number, mostBytes: number): Uint8Array {
    const memory = this.#memory ?? NONE
    if (end <= memory.byteLength) return memory
    const grown = new Uint8Array(Math.max(end, Math.min(memory.byteLength * 4, mostBytes)))
    grown.set(memory.subarray(0, this.length))
    this.#memory = grown
    this.allocatedBytes = grown.byteLength
    return grown
  }

  /** Returns a view of bytes [start, end). The records must be in memory. */
  view(start: number, end: number): Uint8Array {
    assert(this.#memory !== null, 'records are fetched before they are read')
    return view(this.#memory, start, end - start)
  }

  /** Caches record data that was read from disk. */
  load(bytes: Uint8Array): void {
    this.#memory ??= bytes
  }

  /**
   * Sets the segment's on-disk location after a flush. The file may hold only the first part of the
   * segment.
   */
  storedAt(extent: FileExtent): void {
    assert(extent.length <= this.length, 'a file has no more records than its segment')
    this.#extent = extent
  }

  /** Frees the buffer if all records are on disk. */
  evict(): void {
    if (this.findExtent() !== null) this.#memory = null
  }

  /** The on-disk extent. Only valid after the records have been flushed. */
  get extent(): FileExtent {
    assert(this.#extent !== null, 'records are in memory or in a file')
    return this.#extent
  }
}
