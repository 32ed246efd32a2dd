import { RaftError, StorageError } from '@coracle/raft-core'

/** Adds the directory to an error of the engine or the file system. */
export function ioFailed(location: string, cause: unknown): Error {
  if (cause instanceof StorageError || cause instanceof RaftError) return cause
  const message = `cannot be read or written: ${String(cause)}`
  return new StorageError('IO_FAILED', message, { location, cause })
}
