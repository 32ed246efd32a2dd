import { BATCH_SIZE } from '../../tasks/batch-size.ts'
import type { Ref } from '../ref.ts'
import type { Segment } from './segment.ts'

/** The plan of a read: the records that it needs, found without reading any. */
export class RecordList {
  /** Two arrays and no objects, because there may be millions. */
  readonly segments: Segment[] = []
  readonly #slots: number[] = []
  /** The size of all records. */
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

  /** The records from `from` on that are fetched together: at least one, and within the budget. */
  batchFrom(from: number, maxBytes: number = FETCH_BYTES): RecordList {
    const batch = new RecordList()
    const end = Math.min(this.length, from + BATCH_SIZE)
    for (let at = from; at < end && batch.bytes < maxBytes; at++)
      batch.add(this.segment(at), this.slot(at))
    return batch
  }
}

/** The budget of one fetch: what a reader has in memory at a time, besides one large record. */
export const FETCH_BYTES: number = 256 * 1024
