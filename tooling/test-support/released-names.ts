import { appendFileSync, readFileSync } from 'node:fs'
import { PROMISED_VERSION } from './released-data.ts'

/** A file with a line for each name that a release has had. A line that begins with `#` is a comment. */
export class ReleasedNames {
  readonly #file: URL

  constructor(file: URL) {
    this.#file = file
  }

  list(): string[] {
    return readFileSync(this.#file, 'utf8').match(/^[^#\n].*/gm) ?? []
  }

  /** Under `pnpm promise`, adds the names that the file lacks. */
  maybeRecord(present: readonly string[]): void {
    if (PROMISED_VERSION === undefined) return
    const known = this.list()
    const added = present.filter((name) => !known.includes(name)).sort()
    appendFileSync(this.#file, added.map((name) => `${name}\n`).join(''))
  }

  /** The released names that are not present any more. Throws if none was released, so that a test cannot be idle. */
  findLost(present: readonly string[]): string[] {
    const known = this.list()
    if (known.length === 0) throw new Error(`${this.#file.pathname} has no name: run pnpm promise`)
    return known.filter((name) => !present.includes(name))
  }
}
