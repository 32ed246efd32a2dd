/** Saves files at paths that a user chose, which may be symbolic links to other volumes. */
import { randomUUID } from 'node:crypto'
import { lstatSync, readlinkSync, realpathSync, statSync } from 'node:fs'
import { basename, dirname, isAbsolute, join, sep } from 'node:path'
import { removeFile, replaceFile } from './files.ts'

/**
 * Atomically and durably replaces the file that {@link resolveFile} returns for `path`. Only the
 * owner can read the new file. If the process is killed, a file named `FILE.ID.part` may remain.
 */
export async function saveFile(path: string, chunks: AsyncIterable<Uint8Array>): Promise<void> {
  const file = resolveFile(path)
  // The name is unique, because calls can overlap.
  const temporary = `${file}.${randomUUID()}.part`
  try {
    await replaceFile(file, chunks, { fsync: true, temporary })
  } catch (error) {
    // A failed cleanup must not hide the cause.
    await Promise.allSettled([removeFile(temporary)])
    throw error
  }
}

/**
 * Returns the absolute path that a rename must replace in order to write to `path`. Follows
 * symbolic links, even if the target does not exist. Throws if the target's directory is missing,
 * or if the target is not a regular file.
 */
export function resolveFile(path: string): string {
  // `stat` also throws for a loop of links, which ends the recursion.
  if (path.endsWith(sep) || statSync(path, { throwIfNoEntry: false })?.isFile() === false)
    throw new RangeError(`${path} is not a regular file, so nothing was written`)
  const directory = realpathSync.native(dirname(path))
  if (!lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink())
    return join(directory, basename(path))
  const target = readlinkSync(path)
  // Do not normalise the path, because `..` after a link cannot be resolved lexically.
  return resolveFile(isAbsolute(target) ? target : `${directory}${sep}${target}`)
}
