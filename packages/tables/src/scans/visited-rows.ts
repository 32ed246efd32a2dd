/**
 * Tracks the rows visited by an index scan. A cursor alone cannot prevent duplicates, because a row
 * can have several entries or be moved ahead of the cursor.
 *
 * Named scans persist a marker per row along with the checkpoint, so that another process can
 * resume them.
 */
import type { WriteBuffer } from '../commit/write-buffer.ts'

export class VisitedRows {
  /**
   * Prefix of the keys that record visited rows. Null for an unnamed scan, which tracks rows in
   * memory.
   */
  readonly #prefix: string | null
  /** Encoded keys of visited rows that are tracked only in memory. */
  readonly #unmarked = new Set<string>()

  constructor(prefix: string | null) {
    this.#prefix = prefix
  }

  /**
   * Returns the subset of `keys` that was already visited. These reads need no conflict check,
   * because recording a visit also updates the checkpoint, and the commit checks the checkpoint.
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
   * Records the rows as visited in the database, if possible. Otherwise returns their keys, and the
   * caller must pass the keys to `remember` after the commit.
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
