import { filtered, mapped, type Task } from '../../tasks/task.ts'
import type { LogView } from '../log/change-log.ts'
import type { Place, RecordBytes } from '../log/record-bytes.ts'
import type { Run } from '../../tasks/run.ts'
import { type Layout, type Part, segmentFile } from '../log/segment-file.ts'
import type { StateDirectory } from '../files/state-directory.ts'
import type { StoredFile } from '../files/stored-file.ts'

export interface DiskSizes {
  readonly fileBytes: number
  readonly cacheBytes: number
}

/** Flushes the segments of a log to files, and keeps the newest ones in memory as well. */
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
    await this.write(
      parts.filter((part) => placeOf(part) === null),
      run,
    )
    for (const { records } of inMemory) this.#cache(records)
  }

  /** Resolves when all records of a frozen log are in files. */
  async flushAll(log: LogView, run: Run): Promise<void> {
    await this.write(await run.scheduler.run(partsToFlush(log, this.#sizes.fileBytes)), run)
    await this.flushComplete(log, run)
  }

  /** Writes the parts to new files, from which they are read afterwards. */
  async write(all: readonly Part[], { scheduler, signal }: Run): Promise<void> {
    for (const parts of inFiles(all, this.#sizes.fileBytes)) {
      const layout: Layout = { offsets: [], blocksAt: 0 }
      const chunks = segmentFile(parts, layout, scheduler)
      const file = await this.#directory.create('segments', chunks, signal, layout)
      for (const [at, part] of parts.entries()) {
        const offset = layout.offsets[at] ?? 0
        part.segment.records.storedAt({ file, at, offset, length: bytesOf(part) })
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
export function* partsOf({ segments, end }: LogView): Task<Part[]> {
  const parts = yield* mapped(segments, (segment) => ({ segment, count: segment.slotFrom(end) }))
  return yield* filtered(parts, ({ count }) => count > 0)
}

export function placeOf(part: Part): Place | null {
  return part.segment.records.placeOf(bytesOf(part))
}

export function bytesOf({ segment, count }: Part): number {
  return segment.columns.offset(count)
}

/**
 * The parts that are in no file. So that frequent checkpoints do not leave many small files, these
 * are written again, each together with at least half as many new bytes.
 */
function* partsToFlush(log: LogView, fileBytes: number): Task<Part[]> {
  const parts = yield* partsOf(log)
  const usedBytes = new Map<StoredFile, number>()
  let bytes = 0
  const files = yield* mapped(parts, (part) => {
    const file = placeOf(part)?.file
    if (file !== undefined) usedBytes.set(file, (usedBytes.get(file) ?? 0) + bytesOf(part))
    // The last segment grows, and is stored again by each checkpoint.
    else if (part !== parts.at(-1)) bytes += bytesOf(part)
    return file
  })
  const toFlush = new Set<StoredFile | undefined>([undefined])
  for (const [file, used] of [...usedBytes].sort(([, a], [, b]) => a - b)) {
    if (used > 2 * bytes || used + bytes > fileBytes / 2) break
    toFlush.add(file)
    bytes += used
  }
  return yield* filtered(parts, (_, at) => toFlush.has(files[at]))
}

/** A small rest goes into the last file. */
function* inFiles(
  parts: readonly Part[],
  fileBytes: number,
): Generator<readonly Part[], void, undefined> {
  let left = parts.reduce((sum, part) => sum + bytesOf(part), 0)
  let file: Part[] = []
  let bytes = 0
  for (const part of parts) {
    file.push(part)
    bytes += bytesOf(part)
    left -= bytesOf(part)
    if (bytes < fileBytes || left < fileBytes / 2) continue
    yield file
    file = []
    bytes = 0
  }
  if (file.length > 0) yield file
}
