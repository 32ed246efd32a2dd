import { assert } from '@coracle/raft-core/internal'
import { VarintReader } from '../../bytes/varint.ts'
import type { Task } from '../../tasks/task.ts'
import { decodeColumns, encodeColumns } from '../log/columns-codec.ts'
import type { SegmentSlice } from '../log/segment-file.ts'
import { countBytes, findExtent, listSlices } from '../checkpoint/flusher.ts'
import { locate, type LogView } from '../log/change-log.ts'
import { RecordBytes } from '../log/record-bytes.ts'
import { Segment } from '../log/segment.ts'
import { RecordSet } from '../mvcc/superseded.ts'

/** Tracks which local records can be reused when receiving an incremental snapshot. */
export class SharedHistory {
  readonly #log: LogView
  readonly #survivors = new RecordSet()
  /** Whether the receiver has every change listed by the sender. */
  isComplete = true

  /**
   * `log` contains the changes from this member's latest checkpoint that precede the first
   * transferred record.
   */
  constructor(log: LogView) {
    this.#log = log
  }

  /**
   * Marks records for reuse. The argument is the sender's delta-encoded list of sequence numbers.
   */
  keep(distances: Uint8Array): void {
    const reader = new VarintReader()
    reader.bytes = distances
    for (let sequence = 0; reader.at < distances.length;) {
      sequence += reader.next()
      const found = locate(this.#log, 2 * sequence)
      if (found === null) this.isComplete = false
      else this.#survivors.add(found.segment, found.slot)
    }
  }

  /**
   * Builds segments from the receiver's existing files. Changes that the sender did not list are
   * marked as compacted.
   */
  *segments(): Task<Segment[]> {
    const parts = yield* listSlices(this.#log)
    const segments: Segment[] = []
    for (const part of parts) {
      const copy = copySegment(part, { mayGrow: part === parts.at(-1) })
      for (let slot = 0; slot < part.count; slot++)
        if (!this.#survivors.has(part.segment, slot)) copy.markDead(slot)
      if (copy.liveCount > 0) segments.push(copy)
      yield
    }
    return segments
  }
}

function copySegment(part: SegmentSlice, { mayGrow }: { readonly mayGrow: boolean }): Segment {
  const {
    count,
    segment: { columns },
  } = part
  const { first, firstRevision } = columns
  const extent = findExtent(part)
  assert(extent !== null, 'the segments of a checkpoint are in files')
  return Segment.stored(
    mayGrow
      ? decodeColumns(encodeColumns(columns, count), { first, firstRevision, count })
      : columns,
    RecordBytes.at({ ...extent, length: countBytes(part) }),
    null,
  )
}
