/** Thrown when a file is corrupt, truncated or not a bbolt database. */
export class BoltFileError extends Error {
  override readonly name = 'BoltFileError'
  /** Byte offset of the corruption in the file. */
  readonly offset: number

  constructor(problem: string, offset: number) {
    super(`${problem}, at byte ${offset}`)
    this.offset = offset
  }
}
