/**
 * This file is duplicated in storage-file and storage-level, because their only shared dependency,
 * raft-core, performs no I/O.
 */
import { close, fsync, open } from 'node:fs'
import { realpath } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import { promisify } from 'node:util'

/** Error codes meaning that directory fsync is unsupported. Windows returns EPERM. */
const UNSUPPORTED: readonly unknown[] = ['EPERM', 'EISDIR', 'EINVAL', 'ENOTSUP']
/** Errors that are safe to ignore, because this process cannot have written to such a directory. */
const ACCESS_ERRORS: readonly unknown[] = ['EACCES', 'EPERM', 'EROFS', 'ERR_ACCESS_DENIED']

/**
 * Fsyncs a directory so that file creations and renames in it survive a power loss. Syncing the
 * file alone is not enough. No-op where unsupported, such as on Windows. Other file system errors
 * are propagated.
 */
export async function syncDirectory(path: string): Promise<void> {
  // Use a raw descriptor, because Yarn Plug'n'Play does not implement `FileHandle.sync()`.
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
 * Fsyncs a directory and all its ancestors, along both the given and the symlink-resolved path. A
 * previous process may have been killed before syncing any of them.
 *
 * @internal
 */
export async function syncPath(location: string): Promise<void> {
  await syncDirectory(location)
  for (const parent of new Set([resolve(location), await realpath(location)].flatMap(listParents)))
    await syncDirectory(parent).catch((error: NodeJS.ErrnoException) => {
      if (!ACCESS_ERRORS.includes(error.code)) throw error
    })
}

function listParents(path: string): readonly string[] {
  const parent = dirname(path)
  return parent === path ? [] : [parent, ...listParents(parent)]
}
