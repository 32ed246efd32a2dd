import { recognizeCopies } from '../duplicate-packages.ts'

/**
 * Storage error codes and their recovery actions.
 *
 * | code | action |
 * |---|---|
 * | `LOCKED` | stop the other process that uses the directory, or use another directory |
 * | `NOT_A_STORAGE` | use another directory, because this one contains unrelated files |
 * | `NEWER_FORMAT` | run the newer version that wrote the directory |
 * | `CORRUPT` | replace this member, because it may have lost votes and log entries |
 * | `IO_FAILED` | fix the `cause` (full disk, permissions, failing device), then restart |
 */
export type StorageErrorCode = 'LOCKED' | 'NOT_A_STORAGE' | 'NEWER_FORMAT' | 'CORRUPT' | 'IO_FAILED'

/**
 * A storage failure. Match on `code`, which is stable. The message names the data directory, and
 * its wording may change between releases.
 */
export class StorageError extends Error {
  static {
    recognizeCopies(this, 'StorageError')
  }

  override readonly name = 'StorageError'
  readonly code: StorageErrorCode
  /** The data directory. */
  readonly location: string

  constructor(
    code: StorageErrorCode,
    message: string,
    options: { readonly location: string; readonly cause?: unknown },
  ) {
    super(
      `data directory ${options.location} ${message}`,
      'cause' in options ? { cause: options.cause } : undefined,
    )
    this.code = code
    this.location = options.location
  }
}
