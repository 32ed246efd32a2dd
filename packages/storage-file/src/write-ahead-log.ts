import { randomBytes } from 'node:crypto'
import { type FileHandle, open, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { RaftError, type StorageError } from '@coracle/raft-core'
import type { Disk } from './disk.ts'
import { attempt, corruption, ioFailed, type OnError } from './errors.ts'
import { readFully, syncFile } from './files.ts'
import {
  hasAmpleSpace,
  isFull,
  isShortage,
  type WaitForSpace,
  whenThereIsSpace,
} from './full-disk.ts'
import { type Manifest, MARKER_BYTES, type SegmentInfo } from './manifest.ts'
import type { Place } from './entry-index.ts'
import {
  type Checkpoint,
  decodeRecord,
  findRecord,
  type LogRecord,
  type PreparedRecord,
  prepareRecord,
  recordsIn,
  type StoredRecord,
} from './records.ts'
import { syncDirectory } from './sync-directory.ts'

/** The number of free segments that are kept for reuse: a new one is written twice. */
const MAX_FREE = 20
/** For records of this size, writing zeros first costs more than the metadata that it saves. */
const LARGE_RECORD_BYTES = 128 << 10

/** An open file of a fixed size. */
interface LogFile {
  readonly number: number
  readonly bytes: number
  readonly handle: FileHandle
}

/** One use of a file. */
interface Segment {
  /** Later segments have higher numbers. */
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
  readonly checkpoint: () => Checkpoint
}

/**
 * A write-ahead log in segments of a fixed size. Segments are preallocated, so that fdatasync has no
 * metadata to write: while one fills, the next one is prepared in the background, from a file whose
 * entries are compacted if there is one.
 */
export class WriteAheadLog {
  readonly #parts: LogParts
  /** Holds the one record that is being written. Pages that no record reaches take no memory. */
  readonly #scratch = Buffer.allocUnsafeSlow(4 << 20)
  /** In the order of the manifest; those after the active one have no records yet. */
  #segments: Segment[] = []
  #active: Segment | null = null
  #free: LogFile[] = []
  #nextFile = 1
  #nextSegment = 1
  #lastRecord = 0
  /** The moving average of the size of a record. */
  #recordBytes = 0
  #isPrepared = false
  #isClosed = false
  #failure: StorageError | null = null
  /** The queue of changes to the list of segments. */
  #upkeep: Promise<unknown> = Promise.resolve()
  /** The queue of removals, apart from that one: hundreds of files take seconds. */
  #removals: Promise<unknown> = Promise.resolve()

  private constructor(parts: LogParts) {
    this.#parts = parts
  }

  /** Creates an empty log. */
  static async create(parts: LogParts): Promise<WriteAheadLog> {
    const log = new WriteAheadLog(parts)
    try {
      log.#active = await log.#prepare(parts.sizes.firstBytes)
      return log
    } catch (error) {
      await log.#closeFiles()
      throw error
    }
  }

  /** Opens the segments in the manifest, and replays their records in order. */
  static async open(
    parts: LogParts,
    replay: (record: StoredRecord, place: Place) => void,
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
   * Appends a record; one call at a time. Returns its place, or a promise of it if the record is not
   * durable yet. After a failure the content of the disk is unknown, so all later calls fail.
   */
  write(record: LogRecord): Place | Promise<Place> {
    if (this.#failure !== null) throw this.#failure
    const segment = this.#active
    if (segment === null) throw new TypeError('the log has no segment')
    const next = this.#recordFor(segment, record)
    if (segment.end + next.byteLength <= segment.file.bytes) return this.#put(segment, next)
    return this.#writeToNext(record)
  }

  /** Reads records with one call. Their places must be in one segment and ascending. */
  async read(places: readonly Place[]): Promise<readonly StoredRecord[]> {
    const [first] = places
    const last = places.at(-1)
    if (first === undefined || last === undefined) return []
    const { location } = this.#parts
    const segment = this.#segments.find(({ number }) => number === first.segment)
    if (segment === undefined) throw corruption(location, 'a segment of its log is missing')
    const { file, marker } = segment
    const length = last.at + last.length - first.at
    const bytes = await attempt(
      location,
      () => readFully(file.handle, first.at, length),
      nameOf(file),
    )
    return places.map(({ at }) => {
      const found = findRecord(bytes, at - first.at, marker)
      if (found === null) throw corruption(location, `byte ${at} of ${nameOf(file)} cannot be read`)
      return decodeRecord(bytes, found)
    })
  }

  holds(segment: number): boolean {
    return this.#segments.some(({ number }) => number === segment)
  }

  /** Frees the segments before this one in the background. Null: all except the active one. */
  release(firstNeeded: number | null): void {
    const active = this.#active?.number ?? 0
    const kept = Math.min(firstNeeded ?? active, active)
    if ((this.#segments[0]?.number ?? kept) >= kept) return
    this.#inBackground(this.#inOrder(() => this.#releaseBefore(kept)))
  }

  /** Removes the files that are kept for reuse. */
  async trim(): Promise<void> {
    const free = await this.#inOrder(async () => this.#free.splice(0))
    await Promise.all([this.#removals, ...free.map((file) => this.#remove(file))])
  }

  /** Also records the last record in the manifest, so that its corruption can be detected. */
  async close(): Promise<void> {
    await this.#inOrder(async () => (this.#isClosed = true))
    const { manifest } = this.#parts
    const lastRecord = this.#lastRecord
    // The records are durable even if this fails.
    if (this.#failure === null && manifest.content.lastRecord < lastRecord)
      await manifest.update({ lastRecord }).catch((error: StorageError) => this.#report(error))
    await this.#closeFiles()
  }

  #recordFor({ marker, end }: Pick<Segment, 'marker' | 'end'>, record: LogRecord): PreparedRecord {
    const checkpoint = end === 0 ? this.#parts.checkpoint() : null
    return prepareRecord({ ...record, checkpoint }, { marker, number: this.#lastRecord + 1 })
  }

  #put(segment: Segment, record: PreparedRecord): Place | Promise<Place> {
    const bytes = record.encode(this.#scratch)
    const at = segment.end
    const advance = (): Place => {
      segment.end = at + bytes.byteLength
      this.#lastRecord += 1
      this.#recordBytes += (bytes.byteLength - this.#recordBytes) / 16
      if (segment.end * 2 > segment.file.bytes) this.#prepareNext()
      return { segment: segment.number, at, length: bytes.byteLength }
    }
    const { disk, waitForSpace } = this.#parts
    const write = (): Promise<void> | undefined => disk.write(segment.file.handle.fd, bytes, at)
    const fail = (error: unknown): never => this.#fail(error, nameOf(segment.file))
    // A sparse segment takes its space now, as does any on a file system that copies on write.
    const retry = (cause: unknown): Promise<Place> =>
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

  async #writeToNext(record: LogRecord): Promise<Place> {
    const empty = { marker: new Uint8Array(MARKER_BYTES), end: 0 }
    const needed = this.#recordFor(empty, record).byteLength
    try {
      const segment = await this.#next(needed)
      if (this.#failure !== null) throw this.#failure
      this.#active = segment
      this.#isPrepared = false
      return await this.#put(segment, this.#recordFor(segment, record))
    } catch (error) {
      return this.#fail(error)
    }
  }

  /** An unused segment of at least this size. Others can be freed while it waits for space. */
  #next(bytes: number): Promise<Segment> {
    const { waitForSpace, sizes } = this.#parts
    const find = async (): Promise<Segment> => {
      if (this.#isClosed) throw new RaftError('STOPPED', 'the storage was disposed')
      const unused = this.#unused().find(({ file }) => file.bytes >= bytes)
      return unused ?? (await this.#prepare(Math.max(sizes.bytes, bytes)))
    }
    return whenThereIsSpace(waitForSpace, () => this.#inOrder(find))
  }

  #unused(): readonly Segment[] {
    const active = this.#active?.number ?? 0
    return this.#segments.filter(({ number }) => number > active)
  }

  #prepareNext(): void {
    if (this.#isPrepared) return
    this.#isPrepared = true
    this.#inBackground(this.#next(0))
  }

  /** Adds a segment at the end. */
  async #prepare(bytes: number): Promise<Segment> {
    const free = this.#free.findIndex((file) => file.bytes >= bytes)
    const [file = await this.#createFile(bytes)] = free === -1 ? [] : this.#free.splice(free, 1)
    const marker = randomBytes(MARKER_BYTES)
    const segment = { number: this.#nextSegment++, file, marker, end: 0 }
    try {
      await this.#list([...this.#segments, segment])
    } catch (error) {
      this.#free.push(file)
      throw error
    }
    return segment
  }

  async #releaseBefore(kept: number): Promise<void> {
    const released = this.#segments.filter(({ number }) => number < kept)
    await this.#list(this.#segments.filter(({ number }) => number >= kept))
    for (const { file } of released)
      if (file.bytes === this.#parts.sizes.bytes && this.#free.length < MAX_FREE)
        this.#free.push(file)
      else this.#remove(file).catch((error: StorageError) => this.#report(error))
  }

  /** Replaces the list of segments in the manifest. */
  async #list(segments: Segment[]): Promise<void> {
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
    const path = join(location, nameOf({ number }))
    const handle = await open(path, 'w+', 0o600)
    try {
      const isSparse = this.#recordBytes >= LARGE_RECORD_BYTES && (await hasAmpleSpace(location))
      await (isSparse ? handle.truncate(bytes) : this.#parts.disk.allocate(handle.fd, bytes))
      if (fsync) await syncFile(handle)
      if (fsync) await syncDirectory(location)
      return { number, bytes, handle }
    } catch (error) {
      // The disk may be full.
      await handle.close()
      await rm(path, { force: true })
      throw ioFailed(location, error, nameOf({ number }))
    }
  }

  /** After a failure or a shutdown, the next start removes the file: it is not in the manifest. */
  #remove(file: LogFile): Promise<void> {
    const remove = async (): Promise<void> => {
      await file.handle.close()
      if (!this.#isClosed) await rm(join(this.#parts.location, nameOf(file)), { force: true })
    }
    const removed = this.#removals.then(() => attempt(this.#parts.location, remove))
    this.#removals = removed.catch(() => {})
    return removed
  }

  async #openSegment({ file: number, bytes, marker }: SegmentInfo): Promise<void> {
    const { location } = this.#parts
    const name = nameOf({ number })
    const handle = await open(join(location, name), 'r+').catch((cause: NodeJS.ErrnoException) => {
      throw cause.code === 'ENOENT' ? corruption(location, `${name} is missing`, cause) : cause
    })
    const file = { number, bytes, handle }
    this.#segments.push({ number: this.#nextSegment++, file, marker, end: 0 })
    this.#nextFile = Math.max(this.#nextFile, number + 1)
  }

  /**
   * Replays all records. Each is durable before the next one is written, so a power loss can only tear
   * the last one. An unreadable record with others after it is therefore corruption; without any, it is
   * a torn write that was never acknowledged, and the next write replaces it.
   */
  async #recover(replay: (record: StoredRecord, place: Place) => void): Promise<void> {
    const { location, manifest } = this.#parts
    const [oldest] = this.#segments
    this.#active = oldest ?? null
    let last: Uint8Array = new Uint8Array()
    for (const segment of this.#segments) {
      const { file, marker } = segment
      const bytes = await attempt(
        location,
        () => readFully(file.handle, 0, file.bytes),
        nameOf(file),
      )
      if (bytes.byteLength < file.bytes) throw corruption(location, `${nameOf(file)} is truncated`)
      for (const found of recordsIn(bytes, marker)) {
        const { number, at, end } = found
        const isFirst = segment === oldest && at === 0
        // The entries of the torn record may contain a copy of this file, with older records.
        if (!isFirst && number <= this.#lastRecord) continue
        const follows = number === this.#lastRecord + 1 && at === segment.end
        if (!isFirst && !follows) throw this.#unreadable()
        replay(decodeRecord(bytes, found), { segment: segment.number, at, length: end - at })
        this.#active = segment
        this.#lastRecord = number
        segment.end = end
        last = bytes.subarray(at, end)
      }
    }
    if (this.#lastRecord < manifest.content.lastRecord) throw this.#unreadable()
    if (this.#lastRecord > manifest.content.lastRecord) await this.#confirm(last)
  }

  /** The record after the last readable one is corrupted. */
  #unreadable(): StorageError {
    const { file, end } = this.#active ?? { file: { number: 1 }, end: 0 }
    return corruption(
      this.#parts.location,
      `its log cannot be read from byte ${end} of ${nameOf(file)} on`,
    )
  }

  /**
   * Writes the last record again. If the process was killed before the fsync, the record may only be in
   * the page cache, and the node will rely on it.
   */
  async #confirm(record: Uint8Array): Promise<void> {
    if (this.#active === null) return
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

function nameOf({ number }: { readonly number: number }): string {
  return `log-${number}`
}
