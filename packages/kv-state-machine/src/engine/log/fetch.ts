/**
 * Fetches records from disk. Reads are sorted by file and offset, coalesced and run concurrently.
 */
import { type IoTask, type MaybePromise, waitFor } from '../../tasks/task.ts'
import type { StoredFile } from '../files/stored-file.ts'
import { toSequence } from '../ref.ts'
import type { RecordList } from './record-list.ts'
import { isIntact, view } from './record.ts'

/** The maximum gap, in bytes, between two reads that are coalesced into one system call. */
const MAX_GAP_BYTES = 4096
/**
 * The number of disk reads to perform before yielding to the event loop. Reads may be synchronous,
 * so batches must be small.
 */
const READS_PER_BATCH = 128
/**
 * Maximum number of concurrent reads. The limit leaves one of libuv's four threads free for the
 * Raft log.
 */
const READS_IN_FLIGHT = 3

/** A record that must be read from disk. `at` is its index in the requested list. */
interface Stored {
  readonly at: number
  readonly file: StoredFile
  readonly offset: number
  readonly end: number
  /** The record's offset in the output buffer. */
  readonly position: number
}

/** A contiguous file range fetched with a single read. */
interface Extent {
  readonly file: StoredFile
  readonly offset: number
  end: number
  readonly records: Stored[]
  bytes: Uint8Array | null
}

const NOT_FETCHED = new Uint8Array(0)

/**
 * Reads the listed records, verifies their checksums and returns them in list order. The caller
 * must limit their total size. To avoid a copy, pass an output buffer as `into`. The buffer must be
 * large enough for all the records.
 */
export function* fetchRecords(list: RecordList, into?: Uint8Array): IoTask<Uint8Array[]> {
  const records: Uint8Array[] = []
  const stored = takeFromMemory(list, records)
  if (stored.length === 0) return records
  const extents = mergeIntoExtents(stored)
  for (const { file } of extents) file.pin()
  try {
    for (let from = 0; from < extents.length; from += READS_PER_BATCH) {
      if (from > 0) yield
      const some = extents.slice(from, from + READS_PER_BATCH)
      yield* waitFor(() => readAll(some, into))
      for (const extent of some) takeRecords(extent, list, records)
    }
    return records
  } finally {
    for (const { file } of extents) file.unpin()
  }
}

/**
 * Adds the in-memory records to `records`, and a placeholder for each record that is only on disk.
 * Returns the disk locations to read.
 */
function takeFromMemory(list: RecordList, records: Uint8Array[]): Stored[] {
  const stored: Stored[] = []
  for (let at = 0, position = 0; at < list.length; at++) {
    const segment = list.segment(at)
    const slot = list.slot(at)
    const bytes = segment.recordBytes(slot)
    if (segment.records.isInMemory) records.push(segment.record(slot))
    else {
      const { extent } = segment.records
      const offset = extent.offset + segment.columns.offset(slot)
      stored.push({ at, file: extent.file, offset, end: offset + bytes, position })
      records.push(NOT_FETCHED)
    }
    position += bytes
  }
  return stored
}

function mergeIntoExtents(stored: Stored[]): Extent[] {
  if (stored.length > 1) stored.sort((a, b) => a.file.number - b.file.number || a.offset - b.offset)
  const extents: Extent[] = []
  let last: Extent | undefined
  for (const record of stored) {
    const { file, offset, end } = record
    if (last?.file === file && offset - last.end <= MAX_GAP_BYTES) {
      last.end = end
      last.records.push(record)
    } else extents.push((last = { file, offset, end, records: [record], bytes: null }))
  }
  return extents
}

/**
 * Reads all of the given file ranges. If any read is asynchronous, returns a promise. Even on
 * failure, the promise settles only when no reads are in flight.
 */
function readAll(extents: readonly Extent[], into?: Uint8Array): MaybePromise<void> {
  for (let at = 0; at < extents.length; at++) {
    const reading = read(extents[at] as Extent, into)
    if (reading !== undefined) return readConcurrently(reading, extents.slice(at + 1).reverse())
  }
}

async function readConcurrently(first: Promise<void>, stack: Extent[]): Promise<void> {
  const lane = async (started?: Promise<void>): Promise<void> => {
    await started
    for (let extent = stack.pop(); extent !== undefined; extent = stack.pop()) await read(extent)
  }
  const lanes = Array.from({ length: READS_IN_FLIGHT }, (_, at) =>
    lane(at === 0 ? first : undefined),
  )
  for (const end of await Promise.allSettled(lanes)) if (end.status === 'rejected') throw end.reason
}

function read(extent: Extent, into?: Uint8Array): Promise<void> | undefined {
  const { file, offset, end, records } = extent
  const alone = records.length === 1 ? records[0] : undefined
  const bytes = file.read(
    offset,
    end - offset,
    into && alone && view(into, alone.position, end - offset),
  )
  if (bytes instanceof Promise) return fill(extent, bytes)
  extent.bytes = bytes
  return undefined
}

async function fill(extent: Extent, bytes: Promise<Uint8Array>): Promise<void> {
  extent.bytes = await bytes
}

function takeRecords(extent: Extent, list: RecordList, into: Uint8Array[]): void {
  const { file, offset: start } = extent
  const bytes = extent.bytes ?? file.readNow(start, extent.end - start)
  if (bytes.length < extent.end - start) throw file.corruptedAt(start + bytes.length)
  for (const { at, offset, end } of extent.records) {
    const record = end - offset === bytes.length ? bytes : view(bytes, offset - start, end - offset)
    if (!isIntact(record)) throw file.corruptedRecord(offset, toSequence(list.ref(at))).error
    into[at] = record
  }
}
