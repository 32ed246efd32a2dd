/** Storage backend interface for archives. */
import type { Chunks } from '../base/bytes.ts'

export interface StoredFile {
  /** Slash-separated path relative to the store's root. */
  readonly name: string
  readonly bytes: number
}

/** Selects files by name. A file must satisfy every condition. */
export interface ListOptions {
  readonly prefix?: string
  /** Exclusive lower bound. */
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
   * Streams files in ascending name order, in bounded memory. Every write that resolved before the call is
   * listed. Files may be removed during the iteration.
   */
  list(options: ListOptions, signal: AbortSignal): AsyncIterable<StoredFile>
  /** Streams the names in the root, in any order. Directory names end with `/`; a directory may be empty. */
  listTopLevel(signal: AbortSignal): AsyncIterable<string>
  /** Fails with `DAMAGED` if there is no such file. */
  read(name: string, signal: AbortSignal): AsyncIterable<Uint8Array>
  /**
   * Writes a file atomically and durably, and resolves with its size. After a failure the file may
   * or may not exist, and retrying is safe.
   */
  write(name: string, chunks: Chunks, signal: AbortSignal): Promise<number>
  /** Deletes a file. Succeeds if the file does not exist. */
  remove(name: string, signal: AbortSignal): Promise<void>
}
