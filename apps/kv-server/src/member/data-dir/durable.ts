/** Crash-safe creation of small files and directories with owner-only permissions. */
import { mkdir, rename, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { syncDirectory, syncPath } from '@coracle/storage-file'

/** Replaces a file atomically by writing, syncing and renaming a temporary file. */
export async function replaceFile(path: string, text: string): Promise<void> {
  const temporary = toTemporaryPath(path)
  await writeFile(temporary, text, { mode: 0o600, flush: true })
  await rename(temporary, path)
  await syncDirectory(dirname(path))
}

export function toTemporaryPath(path: string): string {
  return `${path}.new`
}

/**
 * Creates a directory if needed, and fsyncs it and its ancestors. Existing directories are synced
 * as well, because a killed process or `mv` may have left unsynced entries. Resolves with the
 * topmost directory created.
 */
export async function durableDirectory(path: string): Promise<string | undefined> {
  const created = await mkdir(path, { recursive: true, mode: 0o700 })
  await syncPath(path)
  return created
}
