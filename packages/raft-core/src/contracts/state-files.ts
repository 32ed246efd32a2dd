import { checkString } from '../arguments/checks.ts'

/**
 * Stores write-once files for a durable state machine. There are implementations for disk, memory
 * and simulation.
 *
 * File names consist of 1 to 64 lower-case letters, digits and hyphens, and start with a letter.
 * Invalid names cause a RangeError. Contents are not checksummed, so include your own checksum.
 *
 * Calls may run concurrently. The caller must dispose the store after all calls complete.
 */
export interface StateFiles extends AsyncDisposable {
  /** The location of the files, used in error messages. */
  readonly location?: string

  /** The names of all files, in any order. */
  names(): Promise<readonly string[]>

  /**
   * Creates a file atomically, and resolves once it is durable. After a crash, the file is either
   * complete or absent, regardless of later writes. If `chunks` throws, rejects with that error and
   * creates no file. Rejects with a RangeError if the file exists.
   */
  write(name: string, chunks: AsyncIterable<Uint8Array>): Promise<void>

  /**
   * Reads up to `length` bytes at `offset`, stopping at the end of the file. The read is
   * synchronous if the disk is fast, and returns a promise if the disk is slow. Throws or rejects
   * if the file does not exist. The result must not be modified.
   *
   * To avoid a copy, pass a buffer of at least `length` bytes as `into`. The implementation may
   * read into that buffer and return it.
   */
  read(
    name: string,
    offset: number,
    length: number,
    into?: Uint8Array,
  ): Uint8Array | Promise<Uint8Array>

  /** Synchronous version of `read`. Blocks the event loop if the disk is slow. */
  readNow(name: string, offset: number, length: number): Uint8Array

  /**
   * Removes a file if it exists, and frees its name for reuse. The file may reappear after a crash.
   */
  remove(name: string): Promise<void>
}

const NAME = /^[a-z][a-z\d-]{0,63}$/

/** Throws a RangeError if `name` is not a valid {@link StateFiles} file name. */
export function checkStateFileName(name: string): void {
  checkString('name', name)
  if (!NAME.test(name))
    throw new RangeError(
      `a state file name must have 1 to 64 lower-case letters, digits and hyphens, not ${name}`,
    )
}
