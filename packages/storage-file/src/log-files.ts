import { type FileHandle, open } from 'node:fs/promises'
import { join } from 'node:path'
import type { StorageError } from '@coracle/raft-core'
import { corruptionError } from '@coracle/raft-core/internal'
import type { Disk } from './disk.ts'
import { attempt, ioFailed } from './errors.ts'
import { findFreeNumber, removeFile, syncFile } from './files.ts'
import { hasAmpleSpace } from './full-disk.ts'
import { syncDirectory } from './sync-directory.ts'

/** Maximum files kept for recycling, which avoids the cost of zero-filling new segments. */
const MAX_FREE_FILES = 20
/** Above this average record size, zero-filling costs more than the metadata updates it avoids. */
const LARGE_RECORD_BYTES = 128 << 10

/** An open, fixed-size log file. */
export interface LogFile {
  readonly number: number
  readonly bytes: number
  readonly handle: FileHandle
}

interface Dependencies {
  readonly location: string
  readonly disk: Disk
  readonly fsync: boolean
  /** Only files of this size are recycled. */
  readonly standardBytes: number
  readonly onRemovalError: (error: StorageError) => void
}

/** Creates, recycles and deletes the files of a write-ahead log. The log closes the files that it holds. */
export class LogFiles {
  readonly #parts: Dependencies
  /**
   * Released files available for recycling. They are not part of the log, and still contain stale
   * records.
   */
  #free: LogFile[] = []
  /**
   * Free files that the on-disk manifest may list, because an update failed after its rename. They
   * must not be deleted before the next successful update.
   */
  readonly #possiblyListed = new Set<LogFile>()
  /** Deletions can take seconds, so they have their own queue and never block segment rotation. */
  #removals: Promise<unknown> = Promise.resolve()
  #nextNumber = 1
  #skipsRemovals = false

  constructor(parts: Dependencies) {
    this.#parts = parts
  }

  /** Opens a file that the manifest lists. */
  async open(number: number, bytes: number): Promise<LogFile> {
    const { location } = this.#parts
    const name = formatFileName({ number })
    const handle = await open(join(location, name), 'r+').catch((cause: NodeJS.ErrnoException) => {
      throw cause.code === 'ENOENT' ? corruptionError(location, `${name} is missing`, cause) : cause
    })
    this.#nextNumber = Math.max(this.#nextNumber, number + 1)
    return { number, bytes, handle }
  }

  /** Returns a recycled or new file of at least `bytes` bytes. */
  async take(bytes: number, averageRecordBytes: number): Promise<LogFile> {
    const index = this.#free.findIndex((file) => file.bytes >= bytes)
    const [recycled] = index === -1 ? [] : this.#free.splice(index, 1)
    return recycled ?? (await this.#create(bytes, averageRecordBytes))
  }

  /** Keeps a file for a retry, after the manifest update that should have added it failed. */
  putBack(file: LogFile): void {
    this.#free.push(file)
    this.#possiblyListed.add(file)
  }

  /** Records that the manifest was updated, and therefore lists no free file. */
  manifestUpdated(): void {
    this.#possiblyListed.clear()
  }

  /** Recycles or deletes a file that the manifest no longer lists. */
  release(file: LogFile): void {
    const { standardBytes, onRemovalError } = this.#parts
    if (file.bytes === standardBytes && this.#free.length < MAX_FREE_FILES) this.#free.push(file)
    else this.#remove(file).catch(onRemovalError)
  }

  /** Stops recycling the free files that the manifest cannot list, and returns them for `removeAll`. */
  takeUnlisted(): readonly LogFile[] {
    const free = this.#free
    this.#free = free.filter((file) => this.#possiblyListed.has(file))
    return free.filter((file) => !this.#possiblyListed.has(file))
  }

  /** Deletes the files, and waits for earlier deletions too. */
  async removeAll(files: readonly LogFile[]): Promise<void> {
    await Promise.all([this.#removals, ...files.map((file) => this.#remove(file))])
  }

  /** Leaves queued deletions to the next startup, so that closing is fast. */
  skipRemovals(): void {
    this.#skipsRemovals = true
  }

  async close(): Promise<void> {
    await this.#removals
    for (const { handle } of this.#free) await handle.close()
  }

  async #create(bytes: number, averageRecordBytes: number): Promise<LogFile> {
    const { location, fsync, disk } = this.#parts
    const number = findFreeNumber(location, this.#nextNumber, (each) =>
      formatFileName({ number: each }),
    )
    this.#nextNumber = number + 1
    const path = join(location, formatFileName({ number }))
    const handle = await open(path, 'w+', 0o600)
    try {
      const isSparse = averageRecordBytes >= LARGE_RECORD_BYTES && (await hasAmpleSpace(location))
      await (isSparse ? handle.truncate(bytes) : disk.allocate(handle.fd, bytes))
      // Sync the file and directory before updating the manifest. Otherwise, a power loss could
      // leave a listed file truncated or missing.
      if (fsync) await syncFile(handle)
      if (fsync) await syncDirectory(location)
      return { number, bytes, handle }
    } catch (error) {
      // Delete the partial file to free its disk space.
      await handle.close()
      await attempt(location, () => removeFile(path)).catch(this.#parts.onRemovalError)
      throw ioFailed(location, error, formatFileName({ number }))
    }
  }

  /** If the deletion fails or is skipped, the next startup deletes the file. */
  #remove(file: LogFile): Promise<void> {
    const { location } = this.#parts
    const remove = async (): Promise<void> => {
      await file.handle.close()
      if (!this.#skipsRemovals) await removeFile(join(location, formatFileName(file)))
    }
    const removed = this.#removals.then(() => attempt(location, remove))
    // The caller receives the error.
    this.#removals = removed.catch(() => {})
    return removed
  }
}

export function formatFileName({ number }: { readonly number: number }): string {
  return `log-${number}`
}
