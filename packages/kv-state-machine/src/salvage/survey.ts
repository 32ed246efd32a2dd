/**
 * Verifies the latest checkpoint and the files it references. Unlike normal startup, it continues
 * past errors.
 */
import { type StateFiles, StorageError } from '@coracle/raft-core'
import { type Checkpoint, decodeCheckpoint } from '../engine/checkpoint/checkpoint-file.ts'
import { checkHeader, FILE_HEADER, readBlock } from '../engine/files/blocks.ts'
import { Disk } from '../engine/files/disk.ts'
import { StateDirectory } from '../engine/files/state-directory.ts'
import { StoredFile } from '../engine/files/stored-file.ts'
import { indexBlocks } from '../engine/index/index-file.ts'
import { type Newest, Page } from '../engine/index/page.ts'
import type { Key } from '../engine/key.ts'
import type { Columns } from '../engine/log/columns.ts'
import { isIntact } from '../engine/log/record.ts'
import { readSegments, type StoredSegment } from '../engine/log/segment-file.ts'
import { type Sequence, toSequence } from '../engine/ref.ts'

/** A segment whose columns are intact. */
interface SurveyedSegment {
  readonly file: StoredFile
  readonly offset: number
  readonly columns: Columns
  readonly dead: Uint8Array | null
}

export interface Survey {
  readonly checkpoint: Checkpoint
  /** Segments with intact metadata, in log order. */
  readonly segments: readonly SurveyedSegment[]
  /** Segment files whose metadata is unreadable. */
  readonly withoutColumns: readonly StoredFile[]
  /** Revisions of the corrupt, uncompacted records in `segments`, keyed by sequence number. */
  readonly damaged: ReadonlyMap<Sequence, number>
  /** Index entries that point to a missing or corrupt record. */
  readonly orphans: ReadonlyMap<Key, Newest>
  /**
   * First revision from which the history is complete: -1 if there are no gaps, Infinity if
   * unknown.
   */
  readonly wholeFrom: number
}

/** Called with a description of each problem found. */
export type Report = (damage: string) => void

/** Verifies the stored state. Returns null if there is no readable checkpoint. */
export async function surveyState(files: StateFiles, report: Report): Promise<Survey | null> {
  const disk = new Disk(files)
  const checkpoint = await readCheckpoint(await new StateDirectory(disk).open(), report)
  if (checkpoint === null) return null
  const names = new Set(await files.names())
  const stored: { file: StoredFile; found: readonly StoredSegment[] | null }[] = []
  for (const info of checkpoint.files) {
    const file = new StoredFile(disk, info)
    const exists = names.has(file.name)
    const found = exists ? await unlessDamaged(() => readSegments(file)) : null
    if (found === null) report(`${file.name} is ${exists ? 'truncated or corrupted' : 'missing'}`)
    stored.push({ file, found })
  }
  const segments = checkpoint.segments.flatMap(({ file: fileAt, at, count, dead }) => {
    const [file, segment] = [stored[fileAt]?.file, stored[fileAt]?.found?.[at]]
    if (file === undefined || segment === undefined) return []
    return [{ file, offset: segment.offset, columns: segment.columns(count), dead }]
  })
  const withoutColumns = stored.flatMap(({ file, found }) =>
    found === null && names.has(file.name) ? [file] : [],
  )
  const { damaged, wholeFrom } = await verifyRecords(segments, report)
  const index = new StoredFile(disk, checkpoint.index)
  const isThere = (sequence: Sequence): boolean =>
    !damaged.has(sequence) && contains(segments, sequence)
  const orphans = names.has(index.name)
    ? await unlessDamaged(() => orphansIn(index, isThere))
    : null
  const lacksSegments = segments.length < checkpoint.segments.length
  const isBlind = orphans === null && (lacksSegments || damaged.size > 0)
  if (orphans === null) report(`${index.name} is missing or corrupted`)
  if (isBlind)
    report(
      'corrupt records cannot be matched to keys without the index: affected keys are missing or have stale values',
    )
  return {
    checkpoint,
    segments,
    withoutColumns,
    damaged,
    orphans: orphans ?? new Map(),
    wholeFrom: lacksSegments || isBlind ? Infinity : wholeFrom,
  }
}

/** Reads all records in a segment, with null in place of corrupt records. */
export async function readSegmentRecords({
  file,
  offset,
  columns,
}: SurveyedSegment): Promise<readonly (Uint8Array | null)[]> {
  const bytes = await unlessDamaged(() => file.read(offset, columns.offset(columns.count)))
  return Array.from({ length: columns.count }, (_, slot) => {
    const record = bytes?.subarray(columns.offset(slot), columns.offset(slot + 1))
    return record !== undefined && isIntact(record) ? record : null
  })
}

export function isDead({ dead }: SurveyedSegment, slot: number): boolean {
  return ((dead?.[slot >> 3] ?? 0) & (1 << (slot & 7))) !== 0
}

/** Runs `read`, returning null on corruption or an I/O error. */
export async function unlessDamaged<Result>(
  read: () => Result | Promise<Result>,
): Promise<Result | null> {
  try {
    return await read()
  } catch (error) {
    if (error instanceof StorageError && ['CORRUPT', 'IO_FAILED'].includes(error.code)) return null
    throw error
  }
}

async function readCheckpoint(file: StoredFile | null, report: Report): Promise<Checkpoint | null> {
  if (file === null) return null
  const header = await unlessDamaged(() => checkHeader(file))
  const block = await unlessDamaged(() => readBlock(file, FILE_HEADER.byteLength))
  if (header === null || block === null) report(`${file.name} is corrupted`)
  return block === null ? null : decodeCheckpoint(block.content)
}

async function verifyRecords(
  segments: readonly SurveyedSegment[],
  report: Report,
): Promise<Pick<Survey, 'damaged' | 'wholeFrom'>> {
  const damaged = new Map<Sequence, number>()
  let wholeFrom = -1
  for (const segment of segments) {
    const { file, offset, columns } = segment
    const slots: number[] = []
    for (const [slot, record] of (await readSegmentRecords(segment)).entries()) {
      if (record === null) slots.push(slot)
      if (isDead(segment, slot)) continue
      if (damaged.has(toSequence(columns.previous(slot)))) wholeFrom = columns.main(slot)
      if (record === null) damaged.set(columns.sequence(slot), columns.main(slot))
    }
    const [first] = slots
    if (first === undefined) continue
    const more = slots.length > 1 ? `, and ${slots.length - 1} after it` : ''
    const place = `at byte ${offset + columns.offset(first)}, of revision ${columns.main(first)}`
    report(`${file.name} has a corrupted record ${place}${more}`)
  }
  return { damaged, wholeFrom }
}

export async function orphansIn(
  index: StoredFile,
  isThere: (sequence: Sequence) => boolean,
): Promise<Survey['orphans']> {
  const orphans = new Map<Key, Newest>()
  for await (const content of indexBlocks(index))
    while (content.remaining > 0) {
      const page = Page.read(content, {}, () => {})
      for (let slot = 0; slot < page.count; slot++)
        if (!isThere(toSequence(page.ref(slot)))) orphans.set(page.key(slot), page.newest(slot))
    }
  return orphans
}

function contains(segments: readonly SurveyedSegment[], sequence: Sequence): boolean {
  let [low, high] = [0, segments.length]
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((segments[middle]?.columns.first ?? 0) <= sequence) low = middle + 1
    else high = middle
  }
  return (segments[low - 1]?.columns.slotOf(sequence) ?? -1) >= 0
}
