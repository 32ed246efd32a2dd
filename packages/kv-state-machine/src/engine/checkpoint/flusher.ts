import { assert } from '@coracle/raft-core'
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
 * Flushes log segments to files and caches the most recent segments in memory. A segment is evicted
 * only after its file is durable, so records are always readable. Calls must not overlap.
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

  /** Flushes every record in the log view to disk. */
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

/** Returns the part of each segment that is visible in the log view. */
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
 * Selects the slices a checkpoint must write: unflushed data, plus small files to merge so that
 * they do not accumulate. A file is merged only if the result is at least 1.5 times its size, which
 * keeps write amplification logarithmic.
 */
function* slicesToFlush(log: LogView, fileBytes: number): Task<SegmentSlice[]> {
  const parts = yield* listSlices(log)
  const usedBytes = new Map<StoredFile, number>()
  let bytes = 0
  const files = yield* mapped(parts, (part) => {
    const file = findExtent(part)?.file
    if (file !== undefined) usedBytes.set(file, (usedBytes.get(file) ?? 0) + countBytes(part))
    // Exclude the active segment, which every checkpoint rewrites.
    else if (part !== parts.at(-1)) bytes += countBytes(part)
    return file
  })
  // Unflushed slices have no file, so `undefined` represents them in this set.
  const toFlush = new Set<StoredFile | undefined>([undefined])
  for (const [file, used] of [...usedBytes].sort(([, a], [, b]) => a - b)) {
    if (used > 2 * bytes || used + bytes > fileBytes / 2) break
    toFlush.add(file)
    bytes += used
  }
  return yield* filtered(parts, (_, at) => toFlush.has(files[at]))
}

/** Groups slices into files of about `fileBytes`. A small remainder is added to the last file. */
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
