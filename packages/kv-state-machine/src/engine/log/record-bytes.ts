import { assert } from '@coracle/raft-core'
import type { StoredFile } from '../files/stored-file.ts'
import { view } from './record.ts'

/** Where the records of a segment are in a file. */
export interface Place {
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
  #place: Place | null = null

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

  static at(place: Place): RecordBytes {
    const records = new RecordBytes(null, place.length)
    records.length = place.length
    records.sealedBytes = place.length
    records.#place = place
    return records
  }

  get isInMemory(): boolean {
    return this.#memory !== null
  }

  /** Where the records up to `end` are in a file, or null. */
  placeOf(end: number = this.length): Place | null {
    return this.#place !== null && this.#place.length >= end ? this.#place : null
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

  storedAt(place: Place): void {
    this.#place = place
  }

  /** Releases the memory if all records are in a file. */
  evict(): void {
    if (this.placeOf() !== null) this.#memory = null
  }

  /** The place of records that are not in memory. */
  get place(): Place {
    assert(this.#place !== null, 'records are in memory or in a file')
    return this.#place
  }
}
