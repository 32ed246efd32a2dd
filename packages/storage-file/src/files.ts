/** File helpers for syncing, atomic replacement, deletion, and handling short reads and writes. */
import { existsSync, fsync } from 'node:fs'
import { open, type FileHandle, rename, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { cleanupError, retryWhileBusy } from '@coracle/raft-core/internal'
import type { OnError } from './errors.ts'
import { syncDirectory } from './sync-directory.ts'

/** Fsyncs a file. Avoids `FileHandle.sync()`, which Yarn Plug'n'Play does not implement. */
export async function syncFile(file: FileHandle): Promise<void> {
  await promisify(fsync)(file.fd)
}

/** Syncs a large file incrementally, overlapping each fsync with further writes. */
export class BackgroundSync {
  readonly #file: FileHandle
  #last = Promise.resolve()
  #isSyncing = false

  constructor(file: FileHandle) {
    this.#file = file
  }

  get isSyncing(): boolean {
    return this.#isSyncing
  }

  /** Waits for the previous fsync, then starts another. Rejects if the previous fsync failed. */
  async begin(): Promise<void> {
    await this.#last
    this.#isSyncing = true
    this.#last = syncFile(this.#file).finally(() => (this.#isSyncing = false))
    this.#last.catch(() => {})
  }

  /** Resolves when all written data is durable. */
  async finish(): Promise<void> {
    await this.begin()
    await this.#last
  }

  /** Waits for any in-flight fsync, so that the file can be closed. */
  async settled(): Promise<void> {
    await Promise.allSettled([this.#last])
  }
}

/** Writes all of `bytes`, continuing after short writes. */
export async function writeFully(
  file: FileHandle,
  bytes: Uint8Array,
  position: number,
): Promise<void> {
  for (let at = 0; at < bytes.byteLength;) {
    const { bytesWritten } = await file.write(bytes, at, bytes.byteLength - at, position + at)
    at += bytesWritten
  }
}

/** Reads `length` bytes at `position`, or fewer at end of file. */
export async function readFully(
  file: {
    read(
      into: Uint8Array,
      at: number,
      length: number,
      position: number,
    ): Promise<{ readonly bytesRead: number }>
  },
  position: number,
  length: number,
): Promise<Buffer> {
  const bytes = Buffer.allocUnsafeSlow(length)
  let filled = 0
  while (filled < length) {
    const { bytesRead } = await file.read(bytes, filled, length - filled, position + filled)
    if (bytesRead === 0) break
    filled += bytesRead
  }
  return bytes.subarray(0, filled)
}

/**
 * Atomically replaces a file. After a crash or an error, it has either the old or the new content,
 * and the file `temporary` may remain.
 */
export async function replaceFile(
  path: string,
  content: Uint8Array | AsyncIterable<Uint8Array>,
  options: { readonly fsync: boolean; readonly temporary?: string },
): Promise<void> {
  const { fsync: isSynced, temporary = `${path}.new` } = options
  const file = await open(temporary, 'w', 0o600)
  try {
    let position = 0
    for await (const chunk of Symbol.asyncIterator in content ? content : [content]) {
      await writeFully(file, chunk, position)
      position += chunk.byteLength
    }
    if (isSynced) await syncFile(file)
  } finally {
    await file.close()
  }
  // Sync before renaming, or a power loss could leave an empty file. Then sync the directory to
  // persist the rename.
  await retryWhileBusy(() => rename(temporary, path))
  if (isSynced) await syncDirectory(dirname(path))
}

/** Deletes a file if it exists. */
export function removeFile(path: string): Promise<void> {
  return retryWhileBusy(() => rm(path, { force: true }))
}

/** Deletes a file that only wastes space, so a failure is a warning. */
export async function removeUnused(
  location: string,
  name: string,
  onError: OnError,
): Promise<void> {
  await removeFile(join(location, name)).catch((cause: unknown) =>
    onError(cleanupError(location, name, cause), { isFatal: false }),
  )
}

/** Returns a number for a new file. It skips files that could not be deleted, which may not open either. */
export function findFreeNumber(
  location: string,
  first: number,
  nameOf: (number: number) => string,
): number {
  let number = first
  while (existsSync(join(location, nameOf(number)))) number += 1
  return number
}

/** Returns null for the error of a missing file, and throws any other error. */
export function ignoreMissing(error: NodeJS.ErrnoException): null {
  if (error.code === 'ENOENT') return null
  throw error
}
