import * as fs from 'node:fs'
import {
  type AppendBatch,
  type Entry,
  type LogIndex,
  type Position,
  type SnapshotMeta,
  type Storage,
  StorageLifecycle,
  type Stored,
  type StoredSnapshot,
} from '@coracle/raft-core'
import { corruptionError } from '@coracle/raft-core/internal'
import { directoryBytes, volumeFreeBytes } from '@coracle/raft-core/internal/node'
import { type Directory, type DirectoryOptions, openDirectory } from './directory.ts'
import { Disk, type DiskOptions } from './disk.ts'
import { attempt, warnOfError, type OnError } from './errors.ts'
import { LogState } from './log-state.ts'
import type { EntriesExtent, RecordExtent } from './entry-index.ts'
import type { LogRecord } from './records.ts'
import { openSnapshots, type Snapshots } from './snapshots.ts'
import { type LogParts, type SegmentSizes, WriteAheadLog } from './write-ahead-log.ts'

/** Resources held by an open storage. */
interface Opened {
  readonly directory: Directory
  readonly log: WriteAheadLog
  readonly state: LogState
  readonly snapshots: Snapshots
}

export interface FileStorageParts
  extends DirectoryOptions, DiskOptions, Pick<LogParts, 'waitForSpace'> {
  readonly sizes: SegmentSizes
  readonly onError?: OnError | undefined
}

/** The implementation of `fileStorage`, with injectable system calls. */
export class FileStorage implements Storage {
  readonly #location: string
  readonly #options: FileStorageParts
  readonly #lifecycle = new StorageLifecycle<Opened>({
    release: (opened) => this.#release(opened),
    mayRetryLoad: false,
  })

  constructor(location: string, options: FileStorageParts) {
    this.#location = location
    this.#options = options
  }

  async load(): Promise<Stored> {
    const { directory, state } = await this.#lifecycle.load(() => this.#acquire())
    return { ...state.stored(), snapshot: directory.manifest.content.snapshot?.meta ?? null }
  }

  append(batch: AppendBatch): Promise<void> | undefined {
    try {
      return this.#write({ compacted: null, ...batch })
    } catch (error) {
      return Promise.reject(error)
    }
  }

  async entries(
    from: LogIndex,
    to: LogIndex,
    { maxBytes }: { readonly maxBytes: number },
  ): Promise<readonly Entry[]> {
    const { log, state } = this.#lifecycle.opened
    state.outline.checkRange(from, to)
    const extents = state.entryIndex.between(from, to, maxBytes)
    try {
      return await attempt(this.#location, () => readEntries(log, extents, maxBytes))
    } catch (error) {
      if (extents.every(({ segment }) => log.holds(segment))) throw error
      // A concurrent compaction or reset released the segment. Retry against the new state.
      return await this.entries(from, to, { maxBytes })
    }
  }

  async compact(position: Position): Promise<void> {
    const { outline } = this.#lifecycle.opened.state
    outline.checkCompaction(position)
    if (position.index <= outline.compacted.index) return
    await this.#write({ reset: null, entries: [], hardState: null, compacted: position })
  }

  async writeSnapshot(
    meta: SnapshotMeta,
    chunks: AsyncIterable<Uint8Array>,
    options?: Parameters<Storage['writeSnapshot']>[2],
  ): Promise<void> {
    await this.#lifecycle.opened.snapshots.write(meta, chunks, options)
  }

  bytesOnDisk(): number {
    return directoryBytes(fs, this.#location)
  }

  freeBytes(): number {
    return volumeFreeBytes(fs, this.#location)
  }

  async dropUnfinished(): Promise<void> {
    await this.#lifecycle.opened.snapshots.dropUnfinished()
  }

  async readSnapshot(): Promise<StoredSnapshot | null> {
    return this.#lifecycle.opened.snapshots.read()
  }

  async defragment(): Promise<void> {
    const { log } = this.#lifecycle.opened
    await attempt(this.#location, () => log.trim())
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  close(): Promise<void> {
    return this.#lifecycle.close()
  }

  async #acquire(): Promise<Opened> {
    const { onError = warnOfError } = this.#options
    const directory = await openDirectory(this.#location, this.#options, onError)
    try {
      return await attempt(this.#location, () => this.#openFiles(directory, onError))
    } catch (error) {
      await directory.lock[Symbol.asyncDispose]()
      throw error
    }
  }

  async #release({ directory, log, snapshots }: Opened): Promise<void> {
    try {
      await attempt(this.#location, () => snapshots.close())
      await log.close()
    } finally {
      await directory.lock[Symbol.asyncDispose]()
    }
  }

  #write(record: LogRecord): Promise<void> | undefined {
    const { log, state } = this.#lifecycle.opened
    // Validate before writing, because an invalid record would make every recovery fail.
    state.outline.checkBatch(record)
    // Update the state only after the record is durable, so readers never see entries that a crash
    // could lose.
    const follow = (extent: RecordExtent): void => {
      state.apply(record, extent)
      // Release segments only after the compaction or reset is durable, or a crash could leave a
      // gap in the log.
      if (record.reset !== null || record.compacted !== null)
        log.release(state.entryIndex.firstSegment)
    }
    const written = log.write(record)
    if (written instanceof Promise) return written.then(follow)
    follow(written)
    return undefined
  }

  async #openFiles(directory: Directory, onError: OnError): Promise<Opened> {
    const location = this.#location
    const { manifest } = directory
    const { fsync, sizes, waitForSpace } = this.#options
    const state = new LogState()
    const disk = new Disk(this.#options)
    const parts = {
      location,
      manifest,
      disk,
      fsync,
      sizes,
      waitForSpace,
      onError,
      summary: () => state.summary(),
    }
    const snapshots = await openSnapshots(parts)
    const log = await openLog(parts, state)
    return { directory, log, state, snapshots }
  }
}

async function openLog(parts: LogParts, state: LogState): Promise<WriteAheadLog> {
  if (parts.manifest.content.segments.length === 0) return await WriteAheadLog.create(parts)
  let isFirst = true
  const log = await WriteAheadLog.open(parts, (record, extent) => {
    // The first summary restores the state from released segments. Later summaries are redundant.
    if (isFirst && record.summary !== null) state.restore(record.summary)
    isFirst = false
    state.apply(record, extent)
  })
  const missing = state.findMissingEntry()
  if (missing === null) return log
  await log.close()
  throw corruptionError(parts.location, `entry ${missing} is missing`)
}

/** Reads up to `maxBytes` of entries from the extents. Always returns at least one entry. */
async function readEntries(
  log: WriteAheadLog,
  extents: readonly EntriesExtent[],
  maxBytes: number,
): Promise<readonly Entry[]> {
  const entries: Entry[] = []
  let bytes = 0
  for (let at = 0; at < extents.length;) {
    const { segment } = extents[at] as EntriesExtent
    const other = extents.findIndex((extent, i) => i > at && extent.segment !== segment)
    const group = extents.slice(at, other === -1 ? extents.length : other)
    const records = await log.read(group)
    for (const [i, { from, to }] of group.entries())
      for (const entry of records[i]?.entries ?? []) {
        if (entry.index < from || entry.index >= to) continue
        bytes += entry.data.byteLength
        if (entries.length > 0 && bytes > maxBytes) return entries
        entries.push(entry)
      }
    at += group.length
  }
  return entries
}
