/**
 * Resolves index entries to their rows. An entry is stale if an external tool changed or deleted
 * its row.
 */
import { isTablesError } from '../base/errors.ts'
import type { Found } from '../commit/attempt.ts'
import type { WriteBuffer } from '../commit/write-buffer.ts'
import type { StoredIndex } from '../format/catalog.ts'
import { encodeKey, type Key } from '../format/keys.ts'
import { findOldEntries, parseOwner } from '../tables/entries.ts'

/** Returns the row's storage key for each index entry, or undefined if the entry is stale. */
export async function findOwners(
  buffer: WriteBuffer,
  index: StoredIndex,
  entries: readonly Found[],
): Promise<(string | undefined)[]> {
  const { layout, pacer } = buffer.store
  const locate = (key: Key): string => layout.space(index.table) + encodeKey(key)
  const keys = await pacer.map(entries, maybeParseOwner)
  const stored = keys.filter((key) => key !== undefined).map(locate)
  const texts = (await buffer.getAll(stored)).values()
  return await pacer.map(entries, ([entry], at) => {
    const key = keys[at]
    if (key === undefined) return undefined
    const due = findOldEntries(layout, index, key, texts.next().value)
    return due.includes(entry) ? locate(key) : undefined
  })
}

function maybeParseOwner([entry, text]: Found): Key | undefined {
  try {
    return parseOwner(entry, text)
  } catch (error) {
    if (isTablesError(error, 'UNREADABLE')) return undefined
    throw error
  }
}
