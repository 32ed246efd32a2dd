import type { WriteBuffer } from '../commit/write-buffer.ts'
import type { DeclaredIndex } from '../format/catalog.ts'
import { findOldEntries } from './entries.ts'

/**
 * Prefetching is skipped for transactions with more writes than this. They need several requests
 * anyway, and must yield to the event loop.
 */
const MAX_WRITES = 100

/**
 * Prefetches the old rows and unique index entries that are needed to update the indexes. Without
 * prefetching, reading the catalog, rows and entries would take three round trips. The stored
 * catalog still determines which indexes are updated.
 */
export async function prefetchForIndexes(
  { attempt, ownWrites, store }: WriteBuffer,
  indexes: readonly DeclaredIndex[],
): Promise<void> {
  if (ownWrites.size > MAX_WRITES) return
  const keys = new Set<string>()
  for (const declared of indexes) {
    const index = { ...declared, ready: false }
    const space = store.layout.space(index.table)
    // Pass an empty primary key, because unique index keys do not include it.
    const toEntries = (text?: string): string[] => findOldEntries(store.layout, index, '', text)
    for (const [row, text] of ownWrites) {
      // Skip rows that are already cached. Only their index entries remain to be read, so
      // prefetching would not save a round trip.
      if (!row.startsWith(space) || attempt.snapshot.peek(row) !== undefined) continue
      keys.add(row)
      if (index.unique) for (const entry of toEntries(text)) keys.add(entry)
    }
  }
  await attempt.load([...keys])
}
