/**
 * Locks a data directory against concurrent restores. Otherwise, a failed restore could delete
 * another restore's Raft log during cleanup.
 */
import { rmdir } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import { emitWarning } from '@coracle/raft-core/internal'
import { fileStateFiles, StorageError } from '@coracle/storage-file'
import { OperatorError } from '../../base/operator-error.ts'
import { durableDirectory } from '../../member/data-dir/durable.ts'

/** The lock's name starts with a dot, so that the check for an empty data directory ignores it. */
const LOCK = '.restoring'

/**
 * Locks the directory, creating it if needed. Disposal removes any newly created directories that
 * are still empty.
 */
export async function reserveDirectory(dataDir: string): Promise<AsyncDisposable> {
  const location = resolve(dataDir, LOCK)
  const outermost = (await durableDirectory(resolve(dataDir))) ?? location
  // Use `fileStateFiles` only for its directory lock. The `names()` call acquires the lock.
  const lock = fileStateFiles({ location, fsync: false })
  await lock.names().catch((cause: unknown) => {
    if (!(cause instanceof StorageError && cause.code === 'LOCKED')) throw cause
    throw new OperatorError(`data-dir "${dataDir}" is being restored by another process`)
  })
  return {
    async [Symbol.asyncDispose]() {
      await lock.close()
      for (let path = location; path.length >= outermost.length; path = dirname(path))
        await rmdir(path).catch((error: NodeJS.ErrnoException) => {
          if (error.code !== 'ENOTEMPTY' && error.code !== 'ENOENT')
            emitWarning(error.message, 'CLEANUP_FAILED')
        })
    },
  }
}
