import { randomBytes } from 'node:crypto'
import { type FileHandle, open, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { assert, corruptionError, RaftError, type StorageError } from '@coracle/raft-core'
import type { Disk } from './disk.ts'
import { attempt, ioFailed, type OnError } from './errors.ts'
import { readFully, syncFile } from './files.ts'
import {
  hasAmpleSpace,
  isFull,
  isShortage,
  type WaitForSpace,
  whenThereIsSpace,
} from './full-disk.ts'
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
import { syncDirectory } from './sync-directory.ts'

/** So many files are kept for reuse. A new file is written twice, first with zeros. */
const MAX_FREE_FILES = 20
/** For records of this size, writing zeros first costs more than the metadata that it saves. */
const LARGE_RECORD_BYTES = 128 << 10

/** An open file of a fixed size. */
interface LogFile {
  readonly number: number
  readonly bytes: number
  readonly handle: FileHandle
}

/** One use of a file. When the file is reused, it becomes another segment with another marker. */
interface Segment {
  /** Later segments have higher numbers. They exist only in memory, and begin anew at a start. */
  readonly number: number
  readonly file: LogFile
  readonly marker: Uint8Array
  /** Where the next record goes. */
  end: number
}

export interface SegmentSizes {
  readonly firstBytes: number
  readonly bytes: number
}

/**
 * The first segment is small, so that a new member starts quickly. The others are small enough to be read
 * at a start.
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
  /** The state after all records so far. */
  readonly summary: () => Summary
}

/**
 * A write-ahead log in segments of a fixed size. Segments are preallocated, so that fdatasync has
 * no metadata to write: while one fills, the next one is prepared in the background, from a file
 * whose entries are compacted if there is one.
 *
 * Recovery depends on four invariants:
 *
 * 1. A record is durable before the next one is written. So a power loss can tear only the last
 *    record, which nobody has been told of, and any other damage is corruption.
 * 2. Records are numbered without gaps, across segments. So a lost record shows, even at the end of
 *    a segment, where it looks like unused space.
 * 3. A segment is in the manifest before its first record is written, and leaves the manifest
 *    before its file is reused or removed. So a start may remove every file that is not listed, and
 *    a listed file that is missing is corruption.
 * 4. The first record of a segment summarizes all records before it. So the segments before it can
 *    be released as soon as their entries are compacted.
 */
export class WriteAheadLog {
  readonly #parts: LogParts
  /** Holds the one record that is being written. Pages that no record reaches take no memory. */
  readonly #scratch = Buffer.allocUnsafeSlow(4 << 20)
  /** Those in the manifest, in its order. The ones after the active segment have no records. */
  #segments: Segment[] = []
  /** The segment that is being filled. Null only while the log is being created or opened. */
  #active: Segment | null = null
  /** Files of released segments. They are not in the manifest, and still have their old records. */
  #free: LogFile[] = []
  #nextFile = 1
  #nextSegment = 1
  /** The number of the last durable record. */
  #lastRecord = 0
  /** The moving average of the size of a record. */
  #averageRecordBytes = 0
  /** The successor of the active segment has been asked for, though it may not exist yet. */
  #isNextRequested = false
  #isClosed = false
  /**
   * Set once and never cleared. After a failed fsync the system may drop the data and report the
   * next fsync as a success, so nothing that is written afterwards could be trusted.
   */
  #failure: StorageError | null = null
  /**
   * Changes to the list of segments run one at a time, because each computes the new list from the
   * old one and then waits for the manifest. Writes to the active segment do not queue here.
   */
  #upkeep: Promise<unknown> = Promise.resolve()
  /**
   * Removals have a queue of their own: hundreds of files take seconds, and a write that needs a
   * new segment must not wait for them.
   */
  #removals: Promise<unknown> = Promise.resolve()

  private constructor(parts: LogParts) {
    this.#parts = parts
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
   * Appends a record; one call at a time. Returns its extent, or a promise of it if the record is not
   * durable yet. After a failure the content of the disk is unknown, so all later calls fail.
   */
  write(record: LogRecord): RecordExtent | Promise<RecordExtent> {
    if (this.#failure !== null) throw this.#failure
    const segment = this.#active
    assert(segment !== null, 'an open log has an active segment')
    const next = this.#prepareFor(segment, record)
    if (segment.end + next.byteLength <= segment.file.bytes) return this.#writeTo(segment, next)
    // A record never spans two segments, so that one fdatasync covers it. The rest of this segment
    // stays unused.
    return this.#writeToNextSegment(record)
  }

  /** Reads records with one call. Their extents must be in one segment and ascending. */
  async read(extents: readonly RecordExtent[]): Promise<readonly StoredRecord[]> {
    const [first] = extents
    const last = extents.at(-1)
    if (first === undefined || last === undefined) return []
    assert(first.segment === last.segment && first.at <= last.at, 'a read stays in one segment')
    const { location } = this.#parts
    const segment = this.#segments.find(({ number }) => number === first.segment)
    if (segment === undefined) throw corruptionError(location, 'a segment of its log is missing')
    // A read holds no lock, so the segment may be released and its file reused meanwhile. The
    // marker then no longer matches, and the read fails instead of returning other records. The
    // caller tells this from corruption by `holds`.
    const { file, marker } = segment
    const length = last.at + last.length - first.at
    const bytes = await attempt(
      location,
      () => readFully(file.handle, first.at, length),
      formatFileName(file),
    )
    return extents.map(({ at }) => {
      const found = findRecord(bytes, at - first.at, marker)
      if (found === null)
        throw corruptionError(location, `byte ${at} of ${formatFileName(file)} cannot be read`)
      return decodeRecord(bytes, found)
    })
  }

  /** Whether a segment has not been released. */
  holds(segment: number): boolean {
    return this.#segments.some(({ number }) => number === segment)
  }

  /** Frees the segments before this one in the background. Null: all except the active one. */
  release(firstNeeded: number | null): void {
    const active = this.#active?.number ?? 0
    // The active segment stays even if it has no entry that is needed: its records have the term
    // and the vote.
    const kept = Math.min(firstNeeded ?? active, active)
    if ((this.#segments[0]?.number ?? kept) >= kept) return
    this.#inBackground(this.#inOrder(() => this.#releaseBefore(kept)))
  }

  /** Removes the files that are kept for reuse. */
  async trim(): Promise<void> {
    const free = await this.#inOrder(async () => this.#free.splice(0))
    await Promise.all([this.#removals, ...free.map((file) => this.#remove(file))])
  }

  /**
   * Also notes the last record in the manifest. No record follows that one, so damage to it would
   * otherwise look like a torn write.
   */
  async close(): Promise<void> {
    // Going through the queue lets a segment that is being added be finished first.
    await this.#inOrder(async () => (this.#isClosed = true))
    const { manifest } = this.#parts
    const lastRecord = this.#lastRecord
    // The records are durable even if this fails, so the failure is reported and not thrown.
    if (this.#failure === null && manifest.content.lastRecord < lastRecord)
      await manifest.update({ lastRecord }).catch((error: StorageError) => this.#report(error))
    await this.#closeFiles()
  }

  /** The record as it would be at the end of this segment: the first one gets the summary. */
  #prepareFor({ marker, end }: Pick<Segment, 'marker' | 'end'>, record: LogRecord): PreparedRecord {
    const summary = end === 0 ? this.#parts.summary() : null
    return prepareRecord({ ...record, summary }, { marker, number: this.#lastRecord + 1 })
  }

  #writeTo(segment: Segment, record: PreparedRecord): RecordExtent | Promise<RecordExtent> {
    const bytes = record.encode(this.#scratch)
    const at = segment.end
    // A write past the end would succeed, but recovery reads only the size in the manifest.
    assert(at + bytes.byteLength <= segment.file.bytes, 'a record ends within its segment')
    // Nothing moves until the record is durable. A write that is repeated therefore covers the same
    // bytes, and the manifest never names a record that could still be lost.
    const advance = (): RecordExtent => {
      segment.end = at + bytes.byteLength
      this.#lastRecord += 1
      this.#averageRecordBytes += (bytes.byteLength - this.#averageRecordBytes) / 16
      // Half a segment is the time in which the next one can be prepared without delaying a write.
      if (segment.end * 2 > segment.file.bytes) this.#prepareNext()
      return { segment: segment.number, at, length: bytes.byteLength }
    }
    const { disk, waitForSpace } = this.#parts
    const write = (): Promise<void> | undefined => disk.write(segment.file.handle.fd, bytes, at)
    const fail = (error: unknown): never => this.#fail(error, formatFileName(segment.file))
    // Preallocation does not rule out a full disk: a sparse segment takes its space only now, as
    // does any on a file system that copies on write. The write is repeated together with its
    // fsync, because the system may have dropped the data after the failure.
    const retry = (cause: unknown): Promise<RecordExtent> =>
      waitForSpace !== undefined && isFull(cause)
        ? whenThereIsSpace(waitForSpace, async () => write()).then(advance, fail)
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
   * After a shortage, the work is repeated when a write or a compaction needs it. Any other
   * failure may be that of an fsync, after which the content of the disk is unknown.
   */
  #inBackground(work: Promise<unknown>): void {
    work.catch((cause: unknown) => {
      if (cause instanceof RaftError && cause.code === 'STOPPED') return
      const error = ioFailed(this.#parts.location, cause)
      if (!isShortage(error)) this.#failure ??= error
      this.#report(error)
    })
  }

  #report(error: StorageError): void {
    this.#parts.onError(error, { isFatal: this.#failure !== null })
  }

  async #writeToNextSegment(record: LogRecord): Promise<RecordExtent> {
    // The record is larger there than here, since it gets the summary.
    const empty = { marker: new Uint8Array(MARKER_BYTES), end: 0 }
    const needed = this.#prepareFor(empty, record).byteLength
    try {
      const segment = await this.#findOrAddSegment(needed)
      // Work in the background may have failed during the wait.
      if (this.#failure !== null) throw this.#failure
      assert(segment.end === 0, 'a segment is empty when it becomes active')
      this.#active = segment
      this.#isNextRequested = false
      return await this.#writeTo(segment, this.#prepareFor(segment, record))
    } catch (error) {
      return this.#fail(error)
    }
  }

  /** An unused segment of at least this size. */
  #findOrAddSegment(bytes: number): Promise<Segment> {
    const { waitForSpace, sizes } = this.#parts
    const find = async (): Promise<Segment> => {
      if (this.#isClosed) throw new RaftError('STOPPED', 'the storage was disposed')
      // A prepared segment that is too small for a huge record is skipped. It stays empty, which
      // recovery accepts because the numbers of the records have no gap.
      const unused = this.#unusedSegments().find(({ file }) => file.bytes >= bytes)
      return unused ?? (await this.#addSegment(Math.max(sizes.bytes, bytes)))
    }
    // Each attempt queues anew and the wait is outside the queue, so that a compaction can release
    // segments meanwhile. That may be the only way to get space.
    return whenThereIsSpace(waitForSpace, () => this.#inOrder(find))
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

  /** Adds a segment at the end of the manifest. Must run in the queue once the log is open. */
  async #addSegment(bytes: number): Promise<Segment> {
    const free = this.#free.findIndex((file) => file.bytes >= bytes)
    const [file = await this.#createFile(bytes)] = free === -1 ? [] : this.#free.splice(free, 1)
    // A reused file is not erased. The new marker is what makes its old records invisible, and it
    // is random so that no client can put a value into the log that looks like a record.
    const marker = randomBytes(MARKER_BYTES)
    const segment = { number: this.#nextSegment++, file, marker, end: 0 }
    try {
      await this.#commitSegments([...this.#segments, segment])
    } catch (error) {
      // The manifest on disk may list the segment nevertheless. It has no records, so that is
      // harmless, and a later attempt can use the file.
      this.#free.push(file)
      throw error
    }
    return segment
  }

  async #releaseBefore(kept: number): Promise<void> {
    assert(this.#active !== null && kept <= this.#active.number, 'the active segment is kept')
    const released = this.#segments.filter(({ number }) => number < kept)
    // The manifest changes first (invariant 3). A crash after it leaves files that the next start
    // removes; the opposite order would leave a manifest that names missing files.
    await this.#commitSegments(this.#segments.filter(({ number }) => number >= kept))
    // The small first file and those made for one huge record are not worth keeping.
    for (const { file } of released)
      if (file.bytes === this.#parts.sizes.bytes && this.#free.length < MAX_FREE_FILES)
        this.#free.push(file)
      else this.#remove(file).catch((error: StorageError) => this.#report(error))
  }

  /** Replaces the list of segments: in the manifest, and in memory only once that is durable. */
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
  }

  async #createFile(bytes: number): Promise<LogFile> {
    const { location, fsync } = this.#parts
    const number = this.#nextFile++
    const path = join(location, formatFileName({ number }))
    const handle = await open(path, 'w+', 0o600)
    try {
      const isSparse =
        this.#averageRecordBytes >= LARGE_RECORD_BYTES && (await hasAmpleSpace(location))
      await (isSparse ? handle.truncate(bytes) : this.#parts.disk.allocate(handle.fd, bytes))
      // The size and the name must be durable before the manifest lists the file. Otherwise a power
      // loss could make it look truncated or missing, which is corruption.
      if (fsync) await syncFile(handle)
      if (fsync) await syncDirectory(location)
      return { number, bytes, handle }
    } catch (error) {
      // If the disk is full, the part that was allocated must not keep its space.
      await handle.close()
      await rm(path, { force: true })
      throw ioFailed(location, error, formatFileName({ number }))
    }
  }

  /** After a failure or a shutdown, the next start removes the file: it is not in the manifest. */
  #remove(file: LogFile): Promise<void> {
    assert(
      this.#segments.every((segment) => segment.file !== file),
      'a file leaves the manifest before it is removed',
    )
    const remove = async (): Promise<void> => {
      await file.handle.close()
      // A shutdown does not wait for hundreds of removals.
      if (!this.#isClosed)
        await rm(join(this.#parts.location, formatFileName(file)), { force: true })
    }
    const removed = this.#removals.then(() => attempt(this.#parts.location, remove))
    this.#removals = removed.catch(() => {})
    return removed
  }

  async #openSegment({ file: number, bytes, marker }: SegmentInfo): Promise<void> {
    const { location } = this.#parts
    const name = formatFileName({ number })
    const handle = await open(join(location, name), 'r+').catch((cause: NodeJS.ErrnoException) => {
      throw cause.code === 'ENOENT' ? corruptionError(location, `${name} is missing`, cause) : cause
    })
    const file = { number, bytes, handle }
    this.#segments.push({ number: this.#nextSegment++, file, marker, end: 0 })
    this.#nextFile = Math.max(this.#nextFile, number + 1)
  }

  /**
   * Replays all records. By invariant 1, an unreadable record with others after it is corruption.
   * Without any, it is a torn write that was never acknowledged, and the next write replaces it.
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
        // The records before this one were released, so it may have any number.
        const isFirst = segment === oldest && at === 0
        // The search goes on inside a torn record, whose entries may contain a copy of this very
        // file, as when a backup is stored as a value. Such records are older, and prove nothing.
        if (!isFirst && number <= this.#lastRecord) continue
        // A later record proves that the one in between was once durable, and perhaps acknowledged.
        const follows = number === this.#lastRecord + 1 && at === segment.end
        if (!isFirst && !follows) throw this.#unreadable()
        replay(decodeRecord(bytes, found), { segment: segment.number, at, length: end - at })
        this.#active = segment
        this.#lastRecord = number
        segment.end = end
        last = bytes.subarray(at, end)
      }
    }
    // Damage at the very end has no later record to reveal it, but the manifest may know of more.
    if (this.#lastRecord < manifest.content.lastRecord) throw this.#unreadable()
    if (this.#lastRecord > manifest.content.lastRecord) await this.#rewriteLastRecord(last)
  }

  /** The record after the last readable one is corrupted. */
  #unreadable(): StorageError {
    const { file, end } = this.#active ?? { file: { number: 1 }, end: 0 }
    return corruptionError(
      this.#parts.location,
      `its log cannot be read from byte ${end} of ${formatFileName(file)} on`,
    )
  }

  /**
   * Makes the last record durable. If the process was killed before the fsync, the record may only
   * be in the page cache, and the node is about to rely on it. An fsync alone would not do: after
   * one that failed, the system regards the pages as clean.
   */
  async #rewriteLastRecord(record: Uint8Array): Promise<void> {
    assert(this.#active !== null, 'the last record is in the active segment')
    const { file, end } = this.#active
    await this.#parts.disk.write(file.handle.fd, record, end - record.byteLength)
  }

  #inOrder<Result>(work: () => Promise<Result>): Promise<Result> {
    const result = this.#upkeep.then(work)
    this.#upkeep = result.catch(() => {})
    return result
  }

  async #closeFiles(): Promise<void> {
    await this.#removals
    for (const { file } of this.#segments) await file.handle.close()
    for (const { handle } of this.#free) await handle.close()
  }
}

function formatFileName({ number }: { readonly number: number }): string {
  return `log-${number}`
}
