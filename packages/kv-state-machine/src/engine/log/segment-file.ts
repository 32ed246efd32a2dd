/**
 * The segment file format. A file contains the records, followed by a metadata block. Only the
 * metadata is loaded at startup.
 */
import { Writer } from '@coracle/raft-core/internal'
import type { IoScheduler } from '../../tasks/scheduler.ts'
import { pause } from '../../tasks/task.ts'
import { block, checkHeader, FILE_HEADER, readBlock } from '../files/blocks.ts'
import type { StoredFile } from '../files/stored-file.ts'
import { decodeColumns, encodeColumns } from './columns-codec.ts'
import type { Columns } from './columns.ts'
import { assertColumns, assertLastRecord } from './invariants.ts'
import type { Segment } from './segment.ts'

/** The first `count` records of a segment. */
export interface SegmentSlice {
  readonly segment: Segment
  readonly count: number
}

/** Offsets within a segment file. */
export interface Layout {
  /** Start offset of each segment's records. */
  readonly offsets: number[]
  /** The offset of the metadata block. */
  blocksAt: number
}

/** Generates the contents of a segment file, and records the offset of each segment in `layout`. */
export async function* segmentFile(
  parts: readonly SegmentSlice[],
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

export interface StoredSegment {
  /** File offset of the first record. */
  readonly offset: number
  /** File offset just past the last record. */
  readonly end: number
  /** The segment's encoded metadata. */
  readonly encoded: Uint8Array
  /** Decodes the metadata of the first `count` records. */
  columns(count: number): Columns
}

/** Reads the metadata of every segment in a file. */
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
