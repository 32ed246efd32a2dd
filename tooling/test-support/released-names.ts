import { appendFileSync, readFileSync } from 'node:fs'
import { PROMISED_VERSION } from './released-data.ts'

/**
 * A file listing the public identifiers that past releases exposed, one per line. Lines starting
 * with `#` are comments.
 */
export class ReleasedNames {
  readonly #file: URL

  constructor(file: URL) {
    this.#file = file
  }

  list(): string[] {
    return readFileSync(this.#file, 'utf8').match(/^[^#\n].*/gm) ?? []
  }

  /**
   * Appends any new names to the file. Does nothing unless run by the `promise.js` release
   * script.
   */
  maybeRecord(present: readonly string[]): void {
    if (PROMISED_VERSION === undefined) return
    const known = this.list()
    const added = present.filter((name) => !known.includes(name)).sort()
    appendFileSync(this.#file, added.map((name) => `${name}\n`).join(''))
  }

  /**
   * Returns the names that are listed in the file but missing from `present`. Throws if the file is
   * empty, because the check would then always pass.
   */
  findLost(present: readonly string[]): string[] {
    const known = this.list()
    if (known.length === 0)
      throw new Error(
        `${this.#file.pathname} has no name: run pnpm exec node tooling/tasks/promise.js`,
      )
    return known.filter((name) => !present.includes(name))
  }
}
