/** Small files and directories that survive a power loss, and that only the user of the process can read. */
import { mkdir, rename, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { syncDirectory, syncPath } from '@coracle/storage-file'

/** Writes and syncs a temporary file, then renames it: after a crash, either the old or the new file exists. */
export async function replaceFile(path: string, text: string): Promise<void> {
  const temporary = toTemporaryPath(path)
  await writeFile(temporary, text, { mode: 0o600, flush: true })
  await rename(temporary, path)
  await syncDirectory(dirname(path))
}

/** The name of the temporary file. */
export function toTemporaryPath(path: string): string {
  return `${path}.new`
}

/**
 * Creates a directory if it is missing, and syncs the names in it and those that lead to it. One that exists
 * is synced, too: a killed process or `mv` leaves names that are only in the page cache. Resolves with the
 * outermost directory that it created.
 */
export async function durableDirectory(path: string): Promise<string | undefined> {
  const created = await mkdir(path, { recursive: true, mode: 0o700 })
  await syncPath(path)
  return created
}
