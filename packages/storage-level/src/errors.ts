import { RaftError, StorageError } from '@coracle/raft-core'

/** Adds the directory to an error of the engine or the file system. */
export function ioFailed(location: string, cause: unknown): Error {
  if (cause instanceof StorageError || cause instanceof RaftError) return cause
  const message = `cannot be read or written: ${String(cause)}`
  return new StorageError('IO_FAILED', message, { location, cause })
}

export function lockedError(location: string, cause: unknown): StorageError {
  const message =
    'is in use by another process, or by a storage that this process has not closed; stop that process, close that storage, or use another directory'
  return new StorageError('LOCKED', message, { location, cause })
}

/** RocksDB cannot close after a failed write. That error must not replace the one that explains it. */
export async function closeAfterError(resource: { close(): Promise<void> }): Promise<void> {
  await Promise.allSettled([resource.close()])
}

export function ignoreMissing(error: unknown): null {
  if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null
  throw error
}
