/**
 * A file of segments: their records one after another, then a block with the columns of all, so
 * that a start reads only these.
 */
import { Writer } from '@coracle/raft-core/codec'
import type { IoScheduler } from '../../tasks/scheduler.ts'
import { pause } from '../../tasks/task.ts'
import { block, checkHeader, FILE_HEADER, readBlock } from '../files/blocks.ts'
import type { StoredFile } from '../files/stored-file.ts'
import { decodeColumns, encodeColumns } from './columns-codec.ts'
import type { Columns } from './columns.ts'
import { assertColumns, assertLastRecord } from './invariants.ts'
import type { Segment } from './segment.ts'

/** The first records of a segment: those of a frozen view. */
export interface Part {
  readonly segment: Segment
  readonly count: number
}

/** Where the parts of a file are. */
export interface Layout {
  /** The offset of the records of each part, in order. */
  readonly offsets: number[]
  /** The offset of the columns. */
  blocksAt: number
}

/** Writes a file, one segment at a time, and fills in its layout. */
export async function* segmentFile(
  parts: readonly Part[],
  layout: Layout,
  scheduler: IoScheduler,
): AsyncGenerator<Uint8Array, void, undefined> {
  yield FILE_HEADER
  let at = FILE_HEADER.byteLength
  const columns = new Writer()
  for (const { segment, count } of parts) {
    const records = await segment.sealed(count)
    assertColumns(segment.columns, count)
    assertLastRecord(segment.columns, count, records)
    layout.offsets.push(at)
    writeColumns(columns, segment, count, at)
    at += records.byteLength
    yield records
    await scheduler.run(pause())
  }
  layout.blocksAt = at
  yield block(columns.finish())
}

/** A segment in a file. */
export interface StoredSegment {
  /** The offset of its records. */
  readonly offset: number
  /** Where its records end. */
  readonly end: number
  /** Its columns as in the file. */
  readonly encoded: Uint8Array
  /** The columns of its first `count` records. */
  columns(count: number): Columns
}

/** Reads what a start needs of all segments in a file. */
export async function readSegments(file: StoredFile): Promise<StoredSegment[]> {
  await checkHeader(file)
  const { content } = await readBlock(file, file.blocksAt)
  const segments: Omit<StoredSegment, 'end'>[] = []
  while (content.remaining > 0) {
    const first = content.u64()
    const firstRevision = content.u64()
    const offset = content.u64()
    const bytes = content.bytes()
    const columns = (count: number): Columns =>
      decodeColumns(bytes, { first, firstRevision, count })
    segments.push({ offset, encoded: bytes, columns })
  }
  return segments.map((each, at) => ({ ...each, end: segments[at + 1]?.offset ?? file.blocksAt }))
}

function writeColumns(writer: Writer, { columns }: Segment, count: number, offset: number): void {
  writer.u64(columns.first)
  writer.u64(columns.firstRevision)
  writer.u64(offset)
  writer.bytes(encodeColumns(columns, count))
}
