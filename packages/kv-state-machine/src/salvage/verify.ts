/**
 * Verifies the latest checkpoint and the files it references. Unlike normal startup, it continues
 * past errors.
 */
import { type StateFiles, StorageError } from '@coracle/raft-core'
import { type Checkpoint, readCheckpointFile } from '../engine/checkpoint/checkpoint-file.ts'
import { checkHeader } from '../engine/files/blocks.ts'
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

/** A segment whose metadata is intact. */
interface VerifiedSegment {
  readonly file: StoredFile
  readonly offset: number
  readonly columns: Columns
  readonly dead: Uint8Array | null
}

export interface Verification {
  readonly checkpoint: Checkpoint
  /** Segments with intact metadata, in log order. */
  readonly segments: readonly VerifiedSegment[]
  /** Segment files whose metadata is unreadable. */
  readonly withoutColumns: readonly StoredFile[]
  /**
   * Maps the sequence number of each corrupt record to its revision. Compacted records are not
   * included.
   */
  readonly corrupt: ReadonlyMap<Sequence, number>
  /** Index entries that point to a missing or corrupt record. */
  readonly orphans: ReadonlyMap<Key, Newest>
  /**
   * The first revision from which the history is intact. The value is -1 if the entire history is
   * intact, or Infinity if the extent of the corruption is unknown.
   */
  readonly completeFrom: number
}

/** Called with a description of each problem found. */
export type Report = (damage: string) => void

/** Verifies the stored state. Returns null if there is no readable checkpoint. */
export async function verifyState(files: StateFiles, report: Report): Promise<Verification | null> {
  const disk = new Disk(files)
  const checkpoint = await readCheckpoint(await new StateDirectory(disk).open(), report)
  if (checkpoint === null) return null
  const names = new Set(await files.names())
  const stored: { file: StoredFile; found: readonly StoredSegment[] | null }[] = []
  for (const info of checkpoint.files) {
    const file = new StoredFile(disk, info)
    const exists = names.has(file.name)
    const found = exists ? await tryRead(() => readSegments(file)) : null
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
  const { corrupt, completeFrom } = await verifyRecords(segments, report)
  const index = new StoredFile(disk, checkpoint.index)
  const isThere = (sequence: Sequence): boolean =>
    !corrupt.has(sequence) && contains(segments, sequence)
  const orphans = names.has(index.name) ? await tryRead(() => orphansIn(index, isThere)) : null
  const lacksSegments = segments.length < checkpoint.segments.length
  const hasUnknownKeys = orphans === null && (lacksSegments || corrupt.size > 0)
  if (orphans === null) report(`${index.name} is missing or corrupted`)
  if (hasUnknownKeys)
    report(
      'corrupt records cannot be matched to keys without the index: affected keys are missing or have stale values',
    )
  return {
    checkpoint,
    segments,
    withoutColumns,
    corrupt,
    orphans: orphans ?? new Map(),
    completeFrom: lacksSegments || hasUnknownKeys ? Infinity : completeFrom,
  }
}

/** Reads all records in a segment, with null in place of corrupt records. */
export async function readSegmentRecords({
  file,
  offset,
  columns,
}: VerifiedSegment): Promise<readonly (Uint8Array | null)[]> {
  const bytes = await tryRead(() => file.read(offset, columns.offset(columns.count)))
  return Array.from({ length: columns.count }, (_, slot) => {
    const record = bytes?.subarray(columns.offset(slot), columns.offset(slot + 1))
    return record !== undefined && isIntact(record) ? record : null
  })
}

export function isDead({ dead }: VerifiedSegment, slot: number): boolean {
  return ((dead?.[slot >> 3] ?? 0) & (1 << (slot & 7))) !== 0
}

/** Runs `read`, returning null on corruption or an I/O error. */
export async function tryRead<Result>(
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
  const header = await tryRead(() => checkHeader(file))
  const checkpoint = await tryRead(() => readCheckpointFile(file))
  if (header === null || checkpoint === null) report(`${file.name} is corrupted`)
  return checkpoint
}

async function verifyRecords(
  segments: readonly VerifiedSegment[],
  report: Report,
): Promise<Pick<Verification, 'corrupt' | 'completeFrom'>> {
  const corrupt = new Map<Sequence, number>()
  let completeFrom = -1
  for (const segment of segments) {
    const { file, offset, columns } = segment
    const slots: number[] = []
    for (const [slot, record] of (await readSegmentRecords(segment)).entries()) {
      if (record === null) slots.push(slot)
      if (isDead(segment, slot)) continue
      if (corrupt.has(toSequence(columns.previous(slot)))) completeFrom = columns.main(slot)
      if (record === null) corrupt.set(columns.sequence(slot), columns.main(slot))
    }
    const [first] = slots
    if (first === undefined) continue
    const more = slots.length > 1 ? `, and ${slots.length - 1} after it` : ''
    const place = `at byte ${offset + columns.offset(first)}, of revision ${columns.main(first)}`
    report(`${file.name} has a corrupted record ${place}${more}`)
  }
  return { corrupt, completeFrom }
}

export async function orphansIn(
  index: StoredFile,
  isThere: (sequence: Sequence) => boolean,
): Promise<Verification['orphans']> {
  const orphans = new Map<Key, Newest>()
  for await (const content of indexBlocks(index))
    while (content.remaining > 0) {
      const page = Page.read(content, {}, () => {})
      for (let slot = 0; slot < page.count; slot++)
        if (!isThere(toSequence(page.ref(slot)))) orphans.set(page.key(slot), page.newest(slot))
    }
  return orphans
}

function contains(segments: readonly VerifiedSegment[], sequence: Sequence): boolean {
  let [low, high] = [0, segments.length]
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((segments[middle]?.columns.first ?? 0) <= sequence) low = middle + 1
    else high = middle
  }
  return (segments[low - 1]?.columns.slotOf(sequence) ?? -1) >= 0
}
