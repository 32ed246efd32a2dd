import { appendFileSync, readFileSync } from 'node:fs'
import { PROMISED_VERSION } from './released-data.ts'

/** A file that lists released names, one per line. Lines starting with `#` are comments. */
export class ReleasedNames {
  readonly #file: URL

  constructor(file: URL) {
    this.#file = file
  }

  list(): string[] {
    return readFileSync(this.#file, 'utf8').match(/^[^#\n].*/gm) ?? []
  }

  /** During `pnpm promise`, appends any new names to the file. */
  maybeRecord(present: readonly string[]): void {
    if (PROMISED_VERSION === undefined) return
    const known = this.list()
    const added = present.filter((name) => !known.includes(name)).sort()
    appendFileSync(this.#file, added.map((name) => `${name}\n`).join(''))
  }

  /**
   * Returns released names missing from `present`. Throws if the file is empty, so that tests
   * cannot pass vacuously.
   */
  findLost(present: readonly string[]): string[] {
    const known = this.list()
    if (known.length === 0) throw new Error(`${this.#file.pathname} has no name: run pnpm promise`)
    return known.filter((name) => !present.includes(name))
  }
}
