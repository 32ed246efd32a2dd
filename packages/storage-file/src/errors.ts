import { StorageError } from '@coracle/raft-core'

/**
 * Wraps errors of the file system in a {@link StorageError} that names the directory, and
 * `file` in it: the system's error for a descriptor has no path.
 */
export async function attempt<Result>(
  location: string,
  work: () => Promise<Result>,
  file?: string,
): Promise<Result> {
  try {
    return await work()
  } catch (error) {
    throw ioFailed(location, error, file)
  }
}

export function ioFailed(location: string, cause: unknown, file?: string): StorageError {
  if (cause instanceof StorageError) return cause
  const message = `cannot be read or written: ${String(cause)}${file === undefined ? '' : ` (${file})`}`
  return new StorageError('IO_FAILED', message, { location, cause })
}

/** Receives a failure of work that no call waits for. After a fatal one, every write fails. */
export type OnError = (error: StorageError, details: { readonly isFatal: boolean }) => void
