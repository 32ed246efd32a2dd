/** Storage backend interface for archives. */
import type { Chunks } from '../base/bytes.ts'

// Not in s3-settings.ts, because the public types must compile without the optional AWS SDK.
export type Variables = Readonly<Record<string, string | undefined>>

export interface StoredFile {
  /** Slash-separated path relative to the store's root. */
  readonly name: string
  readonly bytes: number
}

/** Selects files by name. A file must satisfy every condition. */
export interface ListOptions {
  readonly prefix?: string
  /** Lists only names that sort after this string. */
  readonly after?: string
  /** Lists only names with this suffix. For S3, the filter is applied on the client. */
  readonly suffix?: string
  /** Skips sorting, so that results arrive before the entire directory is read. */
  readonly unordered?: boolean
}

/**
 * Methods reject with an `UNAVAILABLE` BackupError if the backend fails. Abort reasons and input
 * stream errors are propagated unchanged.
 */
export interface Store extends Disposable {
  /** The store's location. Never contains credentials. */
  readonly address: string
  /**
   * Lists files in ascending name order, using bounded memory. The listing includes every file
   * written before the call. It is safe to delete files while iterating.
   */
  list(options: ListOptions, signal: AbortSignal): AsyncIterable<StoredFile>
  /**
   * Lists the entries in the root directory, in any order. Directory names end with `/`. Empty
   * directories may be included.
   */
  listTopLevel(signal: AbortSignal): AsyncIterable<string>
  /** Streams a file's contents. Throws `DAMAGED` if the file does not exist. */
  read(name: string, signal: AbortSignal): AsyncIterable<Uint8Array>
  /**
   * Writes a file atomically and durably, and resolves with its size. After a failure the file may
   * or may not exist, and retrying is safe.
   */
  write(name: string, chunks: Chunks, signal: AbortSignal): Promise<number>
  /** Deletes a file. Succeeds if the file does not exist. */
  remove(name: string, signal: AbortSignal): Promise<void>
}
