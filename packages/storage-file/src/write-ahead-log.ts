import { randomBytes } from 'node:crypto'
import { RaftError, type StorageError } from '@coracle/raft-core'
import { assert, corruptionError, freeBuffer, isDiskFull } from '@coracle/raft-core/internal'
import type { Disk } from './disk.ts'
import { attempt, ioFailed, type OnError } from './errors.ts'
import { readFully } from './files.ts'
import { isResourceExhausted, type WaitForSpace, retryOnExhaustion } from './full-disk.ts'
import { formatFileName, type LogFile, LogFiles } from './log-files.ts'
import { type Manifest, MARKER_BYTES, type SegmentInfo } from './manifest.ts'
import type { RecordExtent } from './entry-index.ts'
import {
  decodeRecord,
  findRecord,
  type LogRecord,
  type PreparedRecord,
  prepareRecord,
  recordsIn,
  type StoredRecord,
  type Summary,
} from './records.ts'

/** A logical segment. Recycling its file creates a new segment with a new marker. */
interface Segment {
  /** Monotonically increasing segment id. Not persisted across restarts. */
  readonly number: number
  readonly file: LogFile
  readonly marker: Uint8Array
  /** Offset of the next write. */
  end: number
}

export interface SegmentSizes {
  readonly firstBytes: number
  readonly bytes: number
}

/**
 * The first segment is small so that new members start quickly. Later segments are still small
 * enough to read in full during recovery.
 */
export const SEGMENT_SIZES: SegmentSizes = { firstBytes: 1 << 20, bytes: 16 << 20 }

export interface LogParts {
  readonly location: string
  readonly manifest: Manifest
  readonly disk: Disk
  readonly fsync: boolean
  readonly sizes: SegmentSizes
  readonly waitForSpace?: WaitForSpace | undefined
  readonly onError: OnError
  /** Returns a summary of the current log state. */
  readonly summary: () => Summary
}

/**
 * A write-ahead log made of fixed-size segments. Segments are preallocated so that fdatasync does
 * not need to write metadata. The next segment is prepared in the background, recycling a compacted
 * file if possible.
 *
 * Recovery relies on four invariants:
 *
 * 1. Each record is durable before the next is written. Only the last, unacknowledged record can be
 *    torn by a power loss, so any other invalid record is corruption.
 * 2. Record numbers are consecutive across segments. This exposes a lost record even at the end of
 *    a segment, where it would look like free space.
 * 3. A segment is added to the manifest before its first write, and removed from it before its file
 *    is recycled or deleted. Unlisted files are therefore garbage, and a missing listed file is
 *    corruption.
 * 4. Each segment starts with a summary of all earlier records, so older segments can be released
 *    once their entries are compacted.
 */
export class WriteAheadLog {
  readonly #parts: LogParts
  readonly #files: LogFiles
  /** Encoding buffer for the current record. Untouched pages use no physical memory. */
  readonly #scratch = Buffer.allocUnsafeSlow(4 << 20)
  /** Segments in manifest order. Any segments after the active segment are empty. */
  #segments: Segment[] = []
  /** The segment being appended to. Null only during initialization. */
  #active: Segment | null = null
  #nextSegment = 1
  /** Sequence number of the last durable record. */
  #lastRecord = 0
  /** Moving average of the record size. */
  #averageRecordBytes = 0
  /** True once preallocation of the next segment has started. */
  #isNextRequested = false
  #isClosed = false
  /**
   * A sticky fatal error. After a failed fsync, the kernel may discard dirty pages and report later
   * fsyncs as successful, so no further write can be trusted.
   */
  #failure: StorageError | null = null
  /**
   * Serializes read-modify-write updates of the segment list. Appends to the active segment bypass
   * this queue.
   */
  #segmentQueue: Promise<unknown> = Promise.resolve()

  private constructor(parts: LogParts) {
    this.#parts = parts
    this.#files = new LogFiles({
      ...parts,
      standardBytes: parts.sizes.bytes,
      onRemovalError: (error) => this.#report(error),
    })
  }

  /** Creates an empty log. */
  static async create(parts: LogParts): Promise<WriteAheadLog> {
    const log = new WriteAheadLog(parts)
    try {
      log.#active = await log.#addSegment(parts.sizes.firstBytes)
      return log
    } catch (error) {
      await log.#closeFiles()
      throw error
    }
  }

  /** Opens the segments in the manifest, and replays their records in order. */
  static async open(
    parts: LogParts,
    replay: (record: StoredRecord, extent: RecordExtent) => void,
  ): Promise<WriteAheadLog> {
    const log = new WriteAheadLog(parts)
    try {
      for (const info of parts.manifest.content.segments) await log.#openSegment(info)
      await log.#recover(replay)
      return log
    } catch (error) {
      await log.#closeFiles()
      throw error
    }
  }

  /**
   * Appends a record and returns its extent once it is durable, synchronously if possible. Calls
   * must not overlap. After a failure, the on-disk state is unknown and all later calls fail.
   */
  write(record: LogRecord): RecordExtent | Promise<RecordExtent> {
    if (this.#failure !== null) throw this.#failure
    const segment = this.#active
    assert(segment !== null, 'an open log has an active segment')
    const next = this.#prepareFor(segment, record)
    if (segment.end + next.byteLength <= segment.file.bytes) return this.#writeTo(segment, next)
    // Rotate to the next segment. Records never span segments, so a single fdatasync is enough.
    return this.#writeToNextSegment(record)
  }

  /**
   * Fetches several records with a single read. The extents must be sorted and in the same segment.
   */
  async read(extents: readonly RecordExtent[]): Promise<readonly StoredRecord[]> {
    const [first] = extents
    const last = extents.at(-1)
    if (first === undefined || last === undefined) return []
    assert(first.segment === last.segment && first.at <= last.at, 'a read stays in one segment')
    const { location } = this.#parts
    const segment = this.#segments.find(({ number }) => number === first.segment)
    if (segment === undefined) throw corruptionError(location, 'a segment of its log is missing')
    // Reads take no lock, so the file may be recycled concurrently. The marker check then fails
    // instead of returning wrong data. Callers use `holds` to distinguish this from corruption.
    const { file, marker } = segment
    const length = last.at + last.length - first.at
    const bytes = await attempt(
      location,
      () => this.#parts.disk.read(file.handle, first.at, length),
      formatFileName(file),
    )
    return extents.map(({ at }) => {
      const found = findRecord(bytes, at - first.at, marker)
      if (found === null)
        throw corruptionError(location, `byte ${at} of ${formatFileName(file)} cannot be read`)
      return decodeRecord(bytes, found)
    })
  }

  /** Whether a segment is still part of the log. */
  holds(segment: number): boolean {
    return this.#segments.some(({ number }) => number === segment)
  }

  /**
   * Releases segments before `firstNeeded` in the background. Null releases everything before the
   * active segment.
   */
  release(firstNeeded: number | null): void {
    const active = this.#active?.number ?? 0
    // Always keep the active segment, because it holds the current term and vote.
    const kept = Math.min(firstNeeded ?? active, active)
    if ((this.#segments[0]?.number ?? kept) >= kept) return
    this.#inBackground(this.#inOrder(() => this.#releaseBefore(kept)))
  }

  /** Deletes the files kept for recycling, unless the on-disk manifest may list them. */
  async trim(): Promise<void> {
    const unlisted = await this.#inOrder(async () => this.#files.takeUnlisted())
    for (const file of unlisted) this.#assertUnlisted(file)
    await this.#files.removeAll(unlisted)
  }

  /**
   * Closes the log and saves the last record number in the manifest, so that corruption of that
   * record is not mistaken for a torn write.
   */
  async close(): Promise<void> {
    // Wait for any in-flight segment allocation.
    await this.#inOrder(async () => (this.#isClosed = true))
    this.#files.skipRemovals()
    const { manifest } = this.#parts
    const lastRecord = this.#lastRecord
    // Report a failure instead of throwing, since the records are already durable.
    if (this.#failure === null && manifest.content.lastRecord < lastRecord)
      await manifest.update({ lastRecord }).catch((error: StorageError) => this.#report(error))
    await this.#closeFiles()
  }

  /** Prepares a record for a segment, adding a summary if it is the segment's first record. */
  #prepareFor({ marker, end }: Pick<Segment, 'marker' | 'end'>, record: LogRecord): PreparedRecord {
    const summary = end === 0 ? this.#parts.summary() : null
    return prepareRecord({ ...record, summary }, { marker, number: this.#lastRecord + 1 })
  }

  #writeTo(segment: Segment, record: PreparedRecord): RecordExtent | Promise<RecordExtent> {
    const bytes = record.encode(this.#scratch)
    const at = segment.end
    // Recovery would ignore data beyond the segment size recorded in the manifest.
    assert(at + bytes.byteLength <= segment.file.bytes, 'a record ends within its segment')
    // Advance only after the record is durable. Retries then overwrite the same bytes, and the
    // manifest never references an unsynced record.
    const advance = (): RecordExtent => {
      segment.end = at + bytes.byteLength
      this.#lastRecord += 1
      this.#averageRecordBytes += (bytes.byteLength - this.#averageRecordBytes) / 16
      // Preallocate the next segment at the halfway point, so that rotation does not stall writes.
      if (segment.end * 2 > segment.file.bytes) this.#prepareNext()
      const length = bytes.byteLength
      if (length > this.#scratch.length) freeBuffer(bytes)
      return { segment: segment.number, at, length }
    }
    const { disk, waitForSpace } = this.#parts
    const write = (): Promise<void> | undefined => disk.write(segment.file.handle.fd, bytes, at)
    const fail = (error: unknown): never => this.#fail(error, formatFileName(segment.file))
    // Sparse files and copy-on-write file systems can still run out of space here. Retry both the
    // write and the fsync, because the kernel may have discarded the dirty pages.
    const retry = (cause: unknown): Promise<RecordExtent> =>
      waitForSpace !== undefined && isDiskFull(cause)
        ? retryOnExhaustion(waitForSpace, async () => write()).then(advance, fail)
        : fail(cause)
    try {
      return write()?.then(advance, retry) ?? advance()
    } catch (error) {
      return retry(error)
    }
  }

  #fail(error: unknown, file?: string): never {
    this.#failure ??= ioFailed(this.#parts.location, error, file)
    throw this.#failure
  }

  /**
   * Handles background errors. After resource exhaustion, the work is retried on demand. Any other
   * error is fatal, because it may come from a failed fsync.
   */
  #inBackground(work: Promise<unknown>): void {
    work.catch((cause: unknown) => {
      if (cause instanceof RaftError && cause.code === 'STOPPED') return
      const error = ioFailed(this.#parts.location, cause)
      if (!isResourceExhausted(error)) this.#failure ??= error
      this.#report(error)
    })
  }

  #report(error: StorageError): void {
    this.#parts.onError(error, { isFatal: this.#failure !== null })
  }

  async #writeToNextSegment(record: LogRecord): Promise<RecordExtent> {
    // Recompute the size, since a segment's first record also includes a summary.
    const empty = { marker: new Uint8Array(MARKER_BYTES), end: 0 }
    const needed = this.#prepareFor(empty, record).byteLength
    try {
      const segment = await this.#findOrAddSegment(needed)
      // A background task may have failed while we were waiting.
      if (this.#failure !== null) throw this.#failure
      assert(segment.end === 0, 'a segment is empty when it becomes active')
      this.#active = segment
      this.#isNextRequested = false
      return await this.#writeTo(segment, this.#prepareFor(segment, record))
    } catch (error) {
      return this.#fail(error)
    }
  }

  /** Returns an empty segment of at least `bytes` bytes, allocating it if needed. */
  #findOrAddSegment(bytes: number): Promise<Segment> {
    const { waitForSpace, sizes } = this.#parts
    const find = async (): Promise<Segment> => {
      if (this.#isClosed) throw new RaftError('STOPPED', 'the storage was disposed')
      // Skip preallocated segments that are too small. Recovery tolerates empty segments as long as
      // record numbers are consecutive.
      const unused = this.#unusedSegments().find(({ file }) => file.bytes >= bytes)
      return unused ?? (await this.#addSegment(Math.max(sizes.bytes, bytes)))
    }
    // Wait outside the queue between retries, so that compaction can release segments and free up
    // space.
    return retryOnExhaustion(waitForSpace, () => this.#inOrder(find))
  }

  #unusedSegments(): readonly Segment[] {
    const active = this.#active?.number ?? 0
    return this.#segments.filter(({ number }) => number > active)
  }

  #prepareNext(): void {
    if (this.#isNextRequested) return
    this.#isNextRequested = true
    this.#inBackground(this.#findOrAddSegment(0))
  }

  /**
   * Appends a segment to the manifest. After initialization, it must be called through `#inOrder`.
   */
  async #addSegment(bytes: number): Promise<Segment> {
    const file = await this.#files.take(bytes, this.#averageRecordBytes)
    // A fresh marker invalidates a recycled file's old records without erasing them. It is random
    // so that clients cannot forge records inside entry payloads.
    const marker = randomBytes(MARKER_BYTES)
    const segment = { number: this.#nextSegment++, file, marker, end: 0 }
    try {
      await this.#commitSegments([...this.#segments, segment])
    } catch (error) {
      // If the manifest lists the file, recovery finds an empty segment.
      this.#files.putBack(file)
      throw error
    }
    return segment
  }

  async #releaseBefore(kept: number): Promise<void> {
    assert(this.#active !== null && kept <= this.#active.number, 'the active segment is kept')
    const released = this.#segments.filter(({ number }) => number < kept)
    // Update the manifest first (invariant 3), so that a crash leaves orphaned files rather than
    // dangling references.
    await this.#commitSegments(this.#segments.filter(({ number }) => number >= kept))
    for (const { file } of released) {
      this.#assertUnlisted(file)
      this.#files.release(file)
    }
  }

  #assertUnlisted(file: LogFile): void {
    assert(
      this.#segments.every((segment) => segment.file !== file),
      'a file leaves the manifest before it is recycled or removed',
    )
  }

  /** Persists a new segment list in the manifest, then updates the in-memory copy. */
  async #commitSegments(segments: Segment[]): Promise<void> {
    const files = new Set(segments.map(({ file }) => file))
    assert(files.size === segments.length, 'no two segments share a file')
    const infos = segments.map(({ file, marker }) => ({
      file: file.number,
      bytes: file.bytes,
      marker,
    }))
    await this.#parts.manifest.update({ lastRecord: this.#lastRecord, segments: infos })
    this.#segments = segments
    this.#files.manifestUpdated()
  }

  async #openSegment({ file: number, bytes, marker }: SegmentInfo): Promise<void> {
    const file = await this.#files.open(number, bytes)
    this.#segments.push({ number: this.#nextSegment++, file, marker, end: 0 })
  }

  /**
   * Replays all records. By invariant 1, an invalid record in the middle of the log is corruption.
   * At the tail, it is an unacknowledged torn write, which the next append overwrites.
   */
  async #recover(replay: (record: StoredRecord, extent: RecordExtent) => void): Promise<void> {
    const { location, manifest } = this.#parts
    const [oldest] = this.#segments
    this.#active = oldest ?? null
    let last: Uint8Array = new Uint8Array()
    for (const segment of this.#segments) {
      const { file, marker } = segment
      const bytes = await attempt(
        location,
        () => readFully(file.handle, 0, file.bytes),
        formatFileName(file),
      )
      if (bytes.byteLength < file.bytes)
        throw corruptionError(location, `${formatFileName(file)} is truncated`)
      for (const found of recordsIn(bytes, marker)) {
        const { number, at, end } = found
        // The first record can have any number, because earlier segments may have been released.
        const isFirst = segment === oldest && at === 0
        // Ignore older records found inside a torn record. Its payload may contain a copy of this
        // file, such as a backup stored as a value.
        if (!isFirst && number <= this.#lastRecord) continue
        // A gap means that a durable, possibly acknowledged record was lost.
        const follows = number === this.#lastRecord + 1 && at === segment.end
        if (!isFirst && !follows) throw this.#unreadable()
        replay(decodeRecord(bytes, found), { segment: segment.number, at, length: end - at })
        this.#active = segment
        this.#lastRecord = number
        segment.end = end
        last = bytes.subarray(at, end)
      }
    }
    // Check against the manifest to detect corruption at the tail of the log.
    if (this.#lastRecord < manifest.content.lastRecord) throw this.#unreadable()
    if (this.#lastRecord > manifest.content.lastRecord) await this.#rewriteLastRecord(last)
  }

  /** Builds a corruption error that points just past the last valid record. */
  #unreadable(): StorageError {
    const { file, end } = this.#active ?? { file: { number: 1 }, end: 0 }
    return corruptionError(
      this.#parts.location,
      `its log cannot be read from byte ${end} of ${formatFileName(file)} on`,
    )
  }

  /**
   * Rewrites and syncs the last record, which may exist only in the page cache after a crash. An
   * fsync alone is not enough, because the kernel marks pages clean after a failed fsync.
   */
  async #rewriteLastRecord(record: Uint8Array): Promise<void> {
    assert(this.#active !== null, 'the last record is in the active segment')
    const { file, end } = this.#active
    await this.#parts.disk.write(file.handle.fd, record, end - record.byteLength)
  }

  #inOrder<Result>(work: () => Promise<Result>): Promise<Result> {
    const result = this.#segmentQueue.then(work)
    this.#segmentQueue = result.catch(() => {})
    return result
  }

  async #closeFiles(): Promise<void> {
    await this.#files.close()
    for (const { file } of this.#segments) await file.handle.close()
  }
}
