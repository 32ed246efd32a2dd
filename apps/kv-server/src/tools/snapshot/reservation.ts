/** Keeps other restores out of a data directory: one that fails removes the log that it finds there. */
import { rmdir } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import { fileStateFiles, StorageError } from '@coracle/storage-file'
import { OperatorError } from '../../base/operator-error.ts'
import { durableDirectory } from '../../member/data-dir/durable.ts'

/** Hidden, so that the data directory counts as empty. */
const LOCK = '.restoring'

/** Creates the directory if it is missing. Disposal removes those that were created and are empty. */
export async function reserveDirectory(dataDir: string): Promise<AsyncDisposable> {
  const location = resolve(dataDir, LOCK)
  const outermost = (await durableDirectory(resolve(dataDir))) ?? location
  // State files lock their directory at the first call.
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
          if (error.code !== 'ENOTEMPTY' && error.code !== 'ENOENT') throw error
        })
    },
  }
}
