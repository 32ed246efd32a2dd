/** Where the files of an archive are kept. */
import type { Chunks } from '../base/bytes.ts'

export interface StoredFile {
  /** Below the address of the store, with `/` between folders. */
  readonly name: string
  readonly bytes: number
}

/**
 * A method rejects with a BackupError `UNAVAILABLE` if the store fails, with the reason of its signal, or with
 * the error of the chunks that it is given.
 */
export interface Store extends Disposable {
  /** Has no credentials in it. */
  readonly address: string
  /** The files whose names sort after this one, in any order. A write that has resolved is listed. */
  list(after: string, signal: AbortSignal): Promise<readonly StoredFile[]>
  /** Fails with `DAMAGED` if there is no such file. */
  read(name: string, signal: AbortSignal): AsyncIterable<Uint8Array>
  /**
   * The file appears whole or not at all, and is durable when this resolves with its size. After a rejection it
   * may exist, and the write may be repeated.
   */
  write(name: string, chunks: Chunks, signal: AbortSignal): Promise<number>
  /** Resolves also if there is no such file. */
  remove(name: string, signal: AbortSignal): Promise<void>
}
