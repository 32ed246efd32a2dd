import { close, fsync, open } from 'node:fs'
import { realpath } from 'node:fs/promises'
import { dirname } from 'node:path'
import { promisify } from 'node:util'

/** Errors of platforms and file systems that do not support fsync of a directory. Windows: EPERM. */
const CANNOT: readonly unknown[] = ['EPERM', 'EISDIR', 'EINVAL', 'ENOTSUP']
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
    if (!CANNOT.includes((error as NodeJS.ErrnoException).code)) throw error
  } finally {
    await promisify(close)(descriptor)
  }
}

/**
 * Fsyncs a directory and all above it. A process that was killed may have created or renamed any of
 * these entries without syncing it, and its successor cannot tell.
 */
export async function syncPath(location: string): Promise<void> {
  let path = await realpath(location)
  await syncDirectory(path)
  while (dirname(path) !== path) {
    path = dirname(path)
    await syncDirectory(path).catch((error: NodeJS.ErrnoException) => {
      if (!OF_OTHERS.includes(error.code)) throw error
    })
  }
}
