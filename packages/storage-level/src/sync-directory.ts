/** The same file in storage-file and storage-level, which share only raft-core, and that has no I/O. */
import { close, fsync, open } from 'node:fs'
import { realpath } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import { promisify } from 'node:util'

/** Errors of platforms and file systems that do not support fsync of a directory. Windows: EPERM. */
const UNSUPPORTED: readonly unknown[] = ['EPERM', 'EISDIR', 'EINVAL', 'ENOTSUP']
/** Errors for a directory in which this process cannot have created anything. */
const OF_OTHERS: readonly unknown[] = ['EACCES', 'EPERM', 'EROFS', 'ERR_ACCESS_DENIED']

/**
 * Syncs the entries of a directory to disk. Until then, a power loss may undo the creation or renaming of a
 * file in it, even if the file itself was synced. Does nothing where the platform does not support it, as
 * on Windows. Rejects with the error of the file system otherwise.
 */
export async function syncDirectory(path: string): Promise<void> {
  // Not a `FileHandle`: under Yarn's Plug'n'Play, `FileHandle.sync()` is not implemented.
  const descriptor = await promisify(open)(path, 'r')
  try {
    await promisify(fsync)(descriptor)
  } catch (error) {
    if (!UNSUPPORTED.includes((error as NodeJS.ErrnoException).code)) throw error
  } finally {
    await promisify(close)(descriptor)
  }
}

/**
 * Syncs a directory and all above it, on both sides of a symbolic link. A process that was killed may have
 * created or renamed any of these entries without syncing it, and its successor cannot tell.
 *
 * @internal
 */
export async function syncPath(location: string): Promise<void> {
  await syncDirectory(location)
  for (const parent of new Set([resolve(location), await realpath(location)].flatMap(listParents)))
    await syncDirectory(parent).catch((error: NodeJS.ErrnoException) => {
      if (!OF_OTHERS.includes(error.code)) throw error
    })
}

function listParents(path: string): readonly string[] {
  const parent = dirname(path)
  return parent === path ? [] : [parent, ...listParents(parent)]
}
