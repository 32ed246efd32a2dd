import { assert } from '@coracle/raft-core'
import { filtered, mapped, type Task } from '../../tasks/task.ts'
import type { LogView } from '../log/change-log.ts'
import type { FileExtent, RecordBytes } from '../log/record-bytes.ts'
import type { Run } from '../../tasks/run.ts'
import { type Layout, type Part, segmentFile } from '../log/segment-file.ts'
import type { StateDirectory } from '../files/state-directory.ts'
import type { StoredFile } from '../files/stored-file.ts'

export interface DiskSizes {
  readonly fileBytes: number
  readonly cacheBytes: number
}

/**
 * Flushes the segments of a log to files, and keeps the newest ones in memory as well. Records are
 * always in memory or in a durable file: a segment learns of its file only when that is complete,
 * and gives up its memory only after that. Calls must not overlap.
 */
export class Flusher {
  readonly #directory: StateDirectory
  readonly #sizes: DiskSizes
  /** Complete segments in memory and in a file, the oldest first. */
  readonly #cached = new Set<RecordBytes>()
  #cachedBytes = 0

  constructor(directory: StateDirectory, sizes: DiskSizes) {
    this.#directory = directory
    this.#sizes = sizes
  }

  /** Flushes all segments of a frozen log but the last one, which can grow. */
  async flushComplete({ segments }: LogView, run: Run): Promise<void> {
    const inMemory = await run.scheduler.run(
      filtered(segments, ({ records }, at) => records.isInMemory && at < segments.length - 1),
    )
    const parts = inMemory.map((segment) => ({ segment, count: segment.count }))
    // Some of them are in a file already, and in memory only because they are cached.
    await this.write(
      parts.filter((part) => findExtent(part) === null),
      run,
    )
    for (const { records } of inMemory) this.#cache(records)
  }

  /** Resolves when all records of a frozen log are in files. */
  async flushAll(log: LogView, run: Run): Promise<void> {
    await this.write(await run.scheduler.run(partsToFlush(log, this.#sizes.fileBytes)), run)
    // This writes nothing more. It hands the complete segments to the cache, which bounds their
    // memory.
    await this.flushComplete(log, run)
  }

  /** Writes the parts to new files, from which they are read afterwards. */
  async write(all: readonly Part[], { scheduler, signal }: Run): Promise<void> {
    for (const parts of groupIntoFiles(all, this.#sizes.fileBytes)) {
      const layout: Layout = { offsets: [], blocksAt: 0 }
      const chunks = segmentFile(parts, layout, scheduler)
      const file = await this.#directory.create('segments', chunks, signal, layout)
      for (const [at, part] of parts.entries()) {
        const offset = layout.offsets[at]
        assert(offset !== undefined, 'every part has been written to the file')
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

/** The segments of a frozen log, up to its end. */
export function* listParts({ segments, end }: LogView): Task<Part[]> {
  const parts = yield* mapped(segments, (segment) => ({ segment, count: segment.slotFrom(end) }))
  return yield* filtered(parts, ({ count }) => count > 0)
}

/** Where a part is in a file; null if it is in none, or if the file has only its beginning. */
export function findExtent(part: Part): FileExtent | null {
  return part.segment.records.findExtent(countBytes(part))
}

/** The size of the records of a part. */
export function countBytes({ segment, count }: Part): number {
  return segment.columns.offset(count)
}

/**
 * The parts that a checkpoint must write: those that are in no file, and those of some small files.
 * Frequent checkpoints would otherwise leave ever more small files. A file is written again only
 * together with at least half as many other bytes, so its records land in a file that is half as
 * large again, and each is copied a logarithmic number of times.
 */
function* partsToFlush(log: LogView, fileBytes: number): Task<Part[]> {
  const parts = yield* listParts(log)
  const usedBytes = new Map<StoredFile, number>()
  let bytes = 0
  const files = yield* mapped(parts, (part) => {
    const file = findExtent(part)?.file
    if (file !== undefined) usedBytes.set(file, (usedBytes.get(file) ?? 0) + countBytes(part))
    // The last segment grows, and is stored again by each checkpoint.
    else if (part !== parts.at(-1)) bytes += countBytes(part)
    return file
  })
  // `undefined` stands for the parts that are in no file. The smallest files are added first.
  const toFlush = new Set<StoredFile | undefined>([undefined])
  for (const [file, used] of [...usedBytes].sort(([, a], [, b]) => a - b)) {
    if (used > 2 * bytes || used + bytes > fileBytes / 2) break
    toFlush.add(file)
    bytes += used
  }
  return yield* filtered(parts, (_, at) => toFlush.has(files[at]))
}

/** Groups parts into files of about `fileBytes`. A small rest joins the last file. */
function* groupIntoFiles(
  parts: readonly Part[],
  fileBytes: number,
): Generator<readonly Part[], void, undefined> {
  let left = parts.reduce((sum, part) => sum + countBytes(part), 0)
  let file: Part[] = []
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
