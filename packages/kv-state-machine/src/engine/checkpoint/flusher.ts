import { assert } from '@coracle/raft-core/internal'
import { filtered, mapped, type Task } from '../../tasks/task.ts'
import type { LogView } from '../log/change-log.ts'
import type { FileExtent, RecordBytes } from '../log/record-bytes.ts'
import type { Run } from '../../tasks/run.ts'
import { type Layout, type SegmentSlice, segmentFile } from '../log/segment-file.ts'
import type { StateDirectory } from '../files/state-directory.ts'
import type { StoredFile } from '../files/stored-file.ts'

export interface DiskSizes {
  readonly fileBytes: number
  readonly cacheBytes: number
}

/**
 * Writes change log segments to disk and caches the most recent ones in memory. A segment stays in
 * memory at least until its file is synced. Methods must not be called concurrently.
 */
export class Flusher {
  readonly #directory: StateDirectory
  readonly #sizes: DiskSizes
  /** Flushed segments still cached in memory, oldest first. */
  readonly #cached = new Set<RecordBytes>()
  #cachedBytes = 0

  constructor(directory: StateDirectory, sizes: DiskSizes) {
    this.#directory = directory
    this.#sizes = sizes
  }

  /** Flushes all segments except the active (last) one. */
  async flushComplete({ segments }: LogView, run: Run): Promise<void> {
    const inMemory = await run.scheduler.run(
      filtered(segments, ({ records }, at) => records.isInMemory && at < segments.length - 1),
    )
    const parts = inMemory.map((segment) => ({ segment, count: segment.count }))
    // Skip cached segments that are already on disk.
    await this.write(
      parts.filter((part) => findExtent(part) === null),
      run,
    )
    for (const { records } of inMemory) this.#cache(records)
  }

  /** Flushes every record in the change log view to disk. */
  async flushAll(log: LogView, run: Run): Promise<void> {
    await this.write(await run.scheduler.run(slicesToFlush(log, this.#sizes.fileBytes)), run)
    // All segments are already on disk. This call only adds them to the cache, so that they can be
    // evicted later.
    await this.flushComplete(log, run)
  }

  /** Writes segment slices to new files and records each segment's new location. */
  async write(all: readonly SegmentSlice[], { scheduler, signal }: Run): Promise<void> {
    for (const parts of groupIntoFiles(all, this.#sizes.fileBytes)) {
      const layout: Layout = { offsets: [], blocksAt: 0 }
      const chunks = segmentFile(parts, layout, scheduler)
      const file = await this.#directory.create('segments', chunks, signal, layout)
      for (const [at, part] of parts.entries()) {
        const offset = layout.offsets[at]
        assert(offset !== undefined, 'every segment slice was written to the file')
        part.segment.records.storedAt({ file, at, offset, length: countBytes(part) })
      }
    }
  }

  #cache(records: RecordBytes): void {
    if (this.#cached.has(records)) return
    this.#cached.add(records)
    this.#cachedBytes += records.length
    for (const oldest of this.#cached) {
      if (this.#cachedBytes <= this.#sizes.cacheBytes) return
      oldest.evict()
      this.#cached.delete(oldest)
      this.#cachedBytes -= oldest.length
    }
  }
}

/**
 * Returns each segment with its record count, excluding records appended after the view was
 * created.
 */
export function* listSlices({ segments, end }: LogView): Task<SegmentSlice[]> {
  const parts = yield* mapped(segments, (segment) => ({ segment, count: segment.slotFrom(end) }))
  return yield* filtered(parts, ({ count }) => count > 0)
}

/** Returns a slice's location on disk, or null if it is not fully flushed. */
export function findExtent(part: SegmentSlice): FileExtent | null {
  return part.segment.records.findExtent(countBytes(part))
}

/** Returns the total size of a slice's records. */
export function countBytes({ segment, count }: SegmentSlice): number {
  return segment.columns.offset(count)
}

/**
 * Selects the data that a checkpoint must write. This includes all unflushed records, and the
 * contents of small files, which are merged to keep the file count low.
 *
 * A small file is merged only if the merged file will be at least 1.5 times the small file's size.
 * Each record is therefore rewritten only O(log n) times.
 */
function* slicesToFlush(log: LogView, fileBytes: number): Task<SegmentSlice[]> {
  const parts = yield* listSlices(log)
  const usedBytes = new Map<StoredFile, number>()
  let bytes = 0
  const files = yield* mapped(parts, (part) => {
    const file = findExtent(part)?.file
    if (file !== undefined) usedBytes.set(file, (usedBytes.get(file) ?? 0) + countBytes(part))
    // Exclude the active segment from the new data size, because every checkpoint rewrites that
    // segment until it is full.
    else if (part !== parts.at(-1)) bytes += countBytes(part)
    return file
  })
  // The files to merge into the new file. The `undefined` entry represents unflushed data.
  const toFlush = new Set<StoredFile | undefined>([undefined])
  for (const [file, used] of [...usedBytes].sort(([, a], [, b]) => a - b)) {
    if (used > 2 * bytes || used + bytes > fileBytes / 2) break
    toFlush.add(file)
    bytes += used
  }
  return yield* filtered(parts, (_, at) => toFlush.has(files[at]))
}

/**
 * Groups segment slices into files of about `fileBytes` bytes. If the last group is small, it is
 * merged with the previous group.
 */
function* groupIntoFiles(
  parts: readonly SegmentSlice[],
  fileBytes: number,
): Generator<readonly SegmentSlice[], void, undefined> {
  let left = parts.reduce((sum, part) => sum + countBytes(part), 0)
  let file: SegmentSlice[] = []
  let bytes = 0
  for (const part of parts) {
    file.push(part)
    bytes += countBytes(part)
    left -= countBytes(part)
    if (bytes < fileBytes || left < fileBytes / 2) continue
    yield file
    file = []
    bytes = 0
  }
  if (file.length > 0) yield file
}
