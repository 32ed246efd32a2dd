/**
 * Finds the key versions that a compaction must remove. Each record points to the version that it
 * replaced, so only the records in the compacted range need to be scanned.
 */
import { BATCH_SIZE } from '../../tasks/batch-size.ts'
import type { Task } from '../../tasks/task.ts'
import { forEachChange, locate, type LogView } from '../log/change-log.ts'
import type { Segment } from '../log/segment.ts'
import { NO_REF, type Sequence } from '../ref.ts'

/**
 * The progress of a compaction. Sequence numbers from `next` up to `end` have not been processed
 * yet. Compaction runs in small steps to avoid a long pause.
 */
export interface Sweep {
  readonly next: Sequence
  readonly end: Sequence
  readonly revision: number
}

/**
 * A set of log records, stored as one bitmap per segment so that it scales to millions of records.
 */
export class RecordSet {
  readonly #bits = new Map<Segment, Uint8Array>()

  add(segment: Segment, slot: number): void {
    let bits = this.#bits.get(segment)
    if (bits === undefined)
      this.#bits.set(segment, (bits = new Uint8Array((segment.count >> 3) + 1)))
    bits[slot >> 3] = (bits[slot >> 3] as number) | (1 << (slot & 7))
  }

  hasAnyOf(segment: Segment): boolean {
    return this.#bits.has(segment)
  }

  has(segment: Segment, slot: number): boolean {
    return ((this.#bits.get(segment)?.[slot >> 3] ?? 0) & (1 << (slot & 7))) !== 0
  }
}

/** Returns the records that an unfinished compaction still has to remove. */
export function* removedBy(sweep: Sweep, log: LogView): Task<RecordSet> {
  const removed = new RecordSet()
  for (let from = sweep.next; from < sweep.end; from += BATCH_SIZE) {
    const to = Math.min(from + BATCH_SIZE, sweep.end)
    forEachChange(log, { from, to }, (segment, slot) => {
      const previous = segment.previous(slot)
      const found = previous === NO_REF ? null : locate(log, previous)
      if (found !== null) removed.add(found.segment, found.slot)
      if (segment.isTombstone(slot) && segment.main(slot) < sweep.revision)
        removed.add(segment, slot)
    })
    yield
  }
  return removed
}
