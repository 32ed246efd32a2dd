import { BATCH_SIZE } from '../../tasks/batch-size.ts'
import type { Ref } from '../ref.ts'
import type { Segment } from './segment.ts'

/**
 * A list of change log records to read. It holds only their locations, so building it needs no disk
 * I/O.
 */
export class RecordList {
  /**
   * Segments and slots are stored in parallel arrays to avoid allocating one object per record. A
   * list can hold millions of records.
   */
  readonly segments: Segment[] = []
  readonly #slots: number[] = []
  bytes = 0

  get length(): number {
    return this.#slots.length
  }

  get isInMemory(): boolean {
    return this.segments.every(({ records }) => records.isInMemory)
  }

  add(segment: Segment, slot: number): void {
    this.segments.push(segment)
    this.#slots.push(slot)
    this.bytes += segment.recordBytes(slot)
  }

  segment(at: number): Segment {
    return this.segments[at] as Segment
  }

  slot(at: number): number {
    return this.#slots[at] as number
  }

  main(at: number): number {
    return this.segment(at).main(this.slot(at))
  }

  ref(at: number): Ref {
    return this.segment(at).refAt(this.slot(at))
  }

  /**
   * Returns a batch of records starting at index `from`. `maxBytes` is a soft limit: the batch
   * always has at least one record.
   */
  batchFrom(from: number, maxBytes: number = FETCH_BYTES): RecordList {
    const batch = new RecordList()
    const end = Math.min(this.length, from + BATCH_SIZE)
    for (let at = from; at < end && batch.bytes < maxBytes; at++)
      batch.add(this.segment(at), this.slot(at))
    return batch
  }
}

/**
 * The approximate number of bytes to read per batch, which limits a reader's memory usage. The last
 * record in a batch may exceed the limit.
 */
export const FETCH_BYTES: number = 256 * 1024
