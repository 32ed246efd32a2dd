import { checkString } from '../checks.ts'

/**
 * Whole files that never change: a place for the state of a durable state machine, the same on
 * disk, in memory and in a simulation.
 *
 * A name has 1 to 64 lower-case letters, digits and hyphens, and begins with a letter; others are
 * rejected with a RangeError. The bytes are not protected by a checksum: put one into them.
 *
 * Several calls may be in progress. The code that opened the files disposes them, after all calls
 * have ended.
 */
export interface StateFiles extends AsyncDisposable {
  /** Where the files are, for error messages. */
  readonly location?: string

  /** The names of all files, in any order. */
  names(): Promise<readonly string[]>

  /**
   * Creates a file, and resolves when it is durable under its name. A crash before that leaves all of
   * it or nothing, whatever became of files written later. If `chunks` fails, the promise rejects with
   * that error, and there is no file. Rejects with a RangeError if the file exists.
   */
  write(name: string, chunks: AsyncIterable<Uint8Array>): Promise<void>

  /**
   * The `length` bytes from `offset` on, or as many as the file has. Returns them at once as long as
   * the disk answers quickly, else a promise. Throws or rejects if the file does not exist. The bytes
   * must not be changed.
   *
   * `into` has room for `length` bytes. To save a copy, an implementation may fill and return it.
   */
  read(
    name: string,
    offset: number,
    length: number,
    into?: Uint8Array,
  ): Uint8Array | Promise<Uint8Array>

  /**
   * As `read`, but always at once: for a caller that cannot wait for a promise. A slow disk
   * stops everything else meanwhile.
   */
  readNow(name: string, offset: number, length: number): Uint8Array

  /**
   * Removes a file; one that does not exist is not an error. After a crash the file may be back. Its
   * name can be used again.
   */
  remove(name: string): Promise<void>
}

const NAME = /^[a-z][a-z\d-]{0,63}$/

/** Throws a RangeError unless this is a valid name in {@link StateFiles}. */
export function checkStateFileName(name: string): void {
  checkString('name', name)
  if (!NAME.test(name))
    throw new RangeError(
      `the name of a state file has 1 to 64 lower-case letters, digits and hyphens, not ${name}`,
    )
}
