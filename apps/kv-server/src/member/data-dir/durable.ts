/** Crash-safe creation of small files and directories with owner-only permissions. */
import { mkdir, rename, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { retryWhileBusy } from '@coracle/raft-core/internal'
import { syncDirectory } from '@coracle/storage-file'
import { syncPath } from '@coracle/storage-file/internal'

/** Replaces a file atomically by writing, syncing and renaming a temporary file. */
export async function replaceFile(path: string, text: string): Promise<void> {
  const temporary = toTemporaryPath(path)
  await writeFile(temporary, text, { mode: 0o600, flush: true })
  await retryWhileBusy(() => rename(temporary, path))
  await syncDirectory(dirname(path))
}

export function toTemporaryPath(path: string): string {
  return `${path}.new`
}

/**
 * Creates a directory if needed, and fsyncs it and its ancestors. Returns the first directory
 * created, like `mkdir`.
 *
 * The fsync is needed even if the directory exists, because the process that created or moved it
 * may not have synced it.
 */
export async function durableDirectory(path: string): Promise<string | undefined> {
  const created = await mkdir(path, { recursive: true, mode: 0o700 })
  await syncPath(path)
  return created
}
