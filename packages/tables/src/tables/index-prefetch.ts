import type { WriteBuffer } from '../commit/write-buffer.ts'
import type { DeclaredIndex } from '../format/catalog.ts'
import { findOldEntries } from './entries.ts'

/** Larger transactions need several requests anyway, and must be processed in time slices. */
const MAX_WRITES = 100

/**
 * Loads the old rows and the unique entries that index maintenance is expected to read. Otherwise,
 * the catalog, the rows and the entries would each take a round trip. The stored catalog still
 * determines which indexes are updated.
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
    // A unique entry's key does not contain the primary key.
    const toEntries = (text?: string): string[] => findOldEntries(store.layout, index, '', text)
    for (const [row, text] of ownWrites) {
      // A row that is already loaded leaves only one request, so there is nothing to combine.
      if (!row.startsWith(space) || attempt.snapshot.peek(row) !== undefined) continue
      keys.add(row)
      if (index.unique) for (const entry of toEntries(text)) keys.add(entry)
    }
  }
  await attempt.load([...keys])
}
