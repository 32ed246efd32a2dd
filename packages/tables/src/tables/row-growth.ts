/**
 * A put writes only the index entries that change, but a delete removes all entries. Without a check, a
 * series of small puts could therefore build a row that no transaction can delete.
 */
import { TablesError } from '../base/errors.ts'
import { measureDeletion } from '../commit/batch.ts'
import type { WriteBuffer } from '../commit/write-buffer.ts'
import type { Store } from '../commit/store.ts'
import type { StoredIndex } from '../format/catalog.ts'
import { isEach } from '../format/fields.ts'
import { findOldEntries, parseRowKey } from './entries.ts'

/**
 * Skip the check for small rows with few indexes, which can always be deleted. Multi-valued indexes
 * are always checked.
 */
const FEW_INDEXES = 6
const SHORT_ROW_SHARE = 0.01

/** Throws TOO_LARGE in strict mode, and warns otherwise. Call it after the entries are written. */
export async function checkRowGrowth(
  buffer: WriteBuffer,
  all: readonly StoredIndex[],
): Promise<void> {
  const { store, attempt } = buffer
  for (const table of new Set(all.map((index) => index.table))) {
    const space = store.layout.space(table)
    const indexes = all.filter((index) => index.table === table)
    const hasFewEntries =
      indexes.length <= FEW_INDEXES && !indexes.some(({ on }) => on.some(isEach))
    const safeLength = hasFewEntries ? store.maxRequestBytes * SHORT_ROW_SHARE : 0
    const rows = [...buffer.ownWrites].filter(
      ([stored, text]) =>
        text && stored.startsWith(space) && stored.length + text.length > safeLength,
    )
    await store.pacer.each(rows, ([stored, text]) => {
      const key = parseRowKey(space, stored)
      const measure = (row: string | undefined): ReturnType<typeof measureDeletion> => {
        const entries = indexes.flatMap((index) => findOldEntries(store.layout, index, key, row))
        return measureDeletion(store, stored, entries)
      }
      const needed = measure(text)
      // A row that is already too large must remain writable, so that it can shrink.
      for (const limit of ['maxTxnOps', 'maxRequestBytes'] as const)
        if (needed[limit] > store[limit] && needed[limit] > measure(attempt.peek(stored))[limit])
          rejectGrowth(store, table, `${limit} (${store[limit]})`)
    })
  }
}

function rejectGrowth(store: Store, table: string, limit: string): void {
  const message =
    `a put gives a row of ${table} so many index entries that deleting the row would exceed ${limit}: ` +
    'store the items as separate rows, or raise the limit'
  // Throw a coded error instead of a TypeError, because this depends on the data and applications
  // must handle it.
  if (store.strict) throw new TablesError('TOO_LARGE', message)
  store.warn(message)
}
