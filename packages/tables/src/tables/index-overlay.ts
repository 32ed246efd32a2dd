/**
 * Makes a transaction's uncommitted writes visible to its index queries.
 *
 * The pending index changes are cached and updated incrementally, which keeps a loop of lookups and
 * puts fast. They are recomputed from scratch if two rows affect the same index entry.
 */
import type { Writes } from '../commit/attempt.ts'
import type { WriteBuffer } from '../commit/write-buffer.ts'
import type { StoredIndex } from '../format/catalog.ts'
import { encodeKey, type Key, SEPARATOR } from '../format/keys.ts'
import { listIndexUpdates, planEntries } from './index-updates.ts'

export interface OwnEntries {
  readonly own: Writes
  readonly hasDuplicates: boolean
}

const NONE: OwnEntries = { own: new Map(), hasDuplicates: false }
const overlays = new WeakMap<WriteBuffer, Map<StoredIndex, IndexOverlay>>()

export function findOwnEntries(
  buffer: WriteBuffer,
  index: StoredIndex,
): OwnEntries | Promise<OwnEntries> {
  if (buffer.listWrites().size === 0) return NONE
  const byIndex = overlays.get(buffer) ?? new Map<StoredIndex, IndexOverlay>()
  const overlay = byIndex.get(index) ?? new IndexOverlay(buffer, index)
  overlays.set(buffer, byIndex.set(index, overlay))
  return overlay.update()
}

/**
 * Returns a temporary index key for a row that duplicates another row's value in a unique index.
 * Such duplicates are allowed until the transaction ends, for example while two rows swap values.
 * The key sorts directly after the other row's entry.
 */
export function toDuplicateKey(entry: string, key: Key): string {
  return entry + SEPARATOR + encodeKey(key)
}

interface Part extends OwnEntries {
  readonly own: Map<string, string | undefined>
  /** Maps each written row's key to the index entries that the write adds or removes. */
  readonly byRow: Map<string, string[]>
  readonly hasCollision: boolean
}

class IndexOverlay {
  readonly #buffer: WriteBuffer
  readonly #index: StoredIndex
  /**
   * The cached index changes, and the transaction's write count when they were computed. Null while
   * the cache is being updated.
   */
  #known: { readonly all: Part; readonly writes: number } | null = null

  constructor(buffer: WriteBuffer, index: StoredIndex) {
    this.#buffer = buffer
    this.#index = index
  }

  async update(): Promise<OwnEntries> {
    const [known, writes] = [this.#known, this.#buffer.writeCount]
    if (known?.writes === writes) return known.all
    this.#known = null
    const all =
      (known && (await this.#extend(known.all, this.#buffer.listWritesSince(known.writes)))) ??
      (await this.#plan(this.#buffer.listWrites()))
    if (writes !== null) this.#known = { all, writes }
    return all
  }

  /**
   * Applies new writes to the cached index changes. Returns null if two rows affect the same index
   * entry, in which case the cache must be rebuilt.
   */
  async #extend(all: Part, writes: Writes): Promise<Part | null> {
    const part = all.hasCollision ? null : await this.#plan(writes)
    if (part === null || part.hasCollision) return null
    const outdated = new Set([...writes.keys()].flatMap((row) => all.byRow.get(row) ?? []))
    for (const entry of part.own.keys()) if (all.own.has(entry) && !outdated.has(entry)) return null
    for (const entry of outdated) all.own.delete(entry)
    for (const [entry, owner] of part.own) all.own.set(entry, owner)
    for (const row of writes.keys()) all.byRow.set(row, part.byRow.get(row) ?? [])
    return all
  }

  async #plan(rows: Writes): Promise<Part> {
    const [buffer, index] = [this.#buffer, this.#index]
    const space = buffer.store.layout.space(index.table)
    const updates = await listIndexUpdates(buffer, index, rows)
    const { writes, duplicates } = await planEntries(buffer, index, updates)
    const own = new Map(writes)
    for (const { key, entry } of duplicates)
      own.set(toDuplicateKey(entry, key), JSON.stringify(key))
    const byRow = new Map<string, string[]>()
    let touches = 0
    for (const { key, from, to } of updates) {
      const [row, entries] = [
        space + encodeKey(key),
        [from, to].filter((each) => each !== undefined),
      ]
      byRow.set(row, byRow.get(row) ?? [])
      byRow.get(row)?.push(...entries)
      touches += entries.length
    }
    const hasDuplicates = duplicates.length > 0
    return { own, byRow, hasDuplicates, hasCollision: hasDuplicates || touches > writes.size }
  }
}
