import { assert } from '@coracle/raft-core'
import { VarintReader } from '../../bytes/varint.ts'
import type { Task } from '../../tasks/task.ts'
import { decodeColumns, encodeColumns } from '../log/columns-codec.ts'
import type { Part } from '../log/segment-file.ts'
import { countBytes, findExtent, listParts } from '../checkpoint/flusher.ts'
import { locate, type LogView } from '../log/change-log.ts'
import { RecordBytes } from '../log/record-bytes.ts'
import { Segment } from '../log/segment.ts'
import { RecordSet } from '../mvcc/superseded.ts'

/** The part of a received checkpoint that stays in the receiver's own files. */
export class SharedHistory {
  readonly #log: LogView
  readonly #survivors = new RecordSet()
  /** Whether the receiver has every change that the sender has named. */
  isComplete = true

  /** `log` is that of the receiver's checkpoint, up to the first segment that is sent. */
  constructor(log: LogView) {
    this.#log = log
  }

  /** Takes the content of a frame of survivors. */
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

  /** New segments over the same files, in which all other changes are compacted. */
  *segments(): Task<Segment[]> {
    const parts = yield* listParts(this.#log)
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

function copySegment(part: Part, { mayGrow }: { readonly mayGrow: boolean }): Segment {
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
