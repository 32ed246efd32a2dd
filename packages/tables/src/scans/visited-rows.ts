/**
 * Tracks which rows an index scan has processed, so that no row is processed twice. A scan can
 * reach a row again if the row has several index entries, or if its indexed value changes.
 *
 * A resumable scan stores this set in the database, so that another process can continue the scan.
 */
import type { WriteBuffer } from '../commit/write-buffer.ts'

export class VisitedRows {
  /**
   * Key prefix under which processed rows are recorded. Null if the scan is not resumable, in which
   * case they are tracked in memory.
   */
  readonly #prefix: string | null
  /** Encoded keys of visited rows that are tracked only in memory. */
  readonly #unmarked = new Set<string>()

  constructor(prefix: string | null) {
    this.#prefix = prefix
  }

  /**
   * Returns the keys of the rows that were already processed. The lookups are not added to the read
   * set, because a concurrent scan would already conflict on the checkpoint key.
   */
  async filter({ attempt }: WriteBuffer, keys: readonly string[]): Promise<string[]> {
    const prefix = this.#prefix
    if (prefix !== null) await attempt.load(keys.map((key) => prefix + key))
    return keys.filter(
      (key) =>
        this.#unmarked.has(key) || (prefix !== null && attempt.peek(prefix + key) !== undefined),
    )
  }

  /**
   * Records the rows as processed, as part of the transaction. Returns the keys that could not be
   * stored. After the commit, pass those keys to `remember` to track them in memory.
   */
  mark(buffer: WriteBuffer, keys: string[], { mayPut }: { readonly mayPut: boolean }): string[] {
    if (this.#prefix === null || !mayPut) return keys
    for (const key of keys) buffer.set(this.#prefix + key, 'true')
    return []
  }

  remember(keys: readonly string[]): void {
    for (const key of keys) this.#unmarked.add(key)
  }
}
