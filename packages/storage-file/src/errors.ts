import { StorageError } from '@coracle/raft-core'
import { emitWarning } from '@coracle/raft-core/internal'

/**
 * Wraps file system errors in a {@link StorageError} that includes the directory and `file`. Errors
 * from descriptor-based calls would otherwise have no path.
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

/** Callback for background errors. After a fatal error, all writes fail. */
export type OnError = (error: StorageError, details: { readonly isFatal: boolean }) => void

export const warnOfError: OnError = (error) => emitWarning(error.message, 'DISK_FAULT')
