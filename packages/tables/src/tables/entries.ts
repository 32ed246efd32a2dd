/**
 * Encodes index entries.
 *
 * An entry's key consists of the indexed values and the row's primary key. Its value is the primary
 * key. In a unique index, the key consists of the indexed values only, so two transactions that
 * insert the same value write the same key and conflict.
 */
import type { TablesLayout } from '@coracle/etcd-protocol/internal'
import { formatError, TablesError } from '../base/errors.ts'
import { formatIndexName, type StoredIndex } from '../format/catalog.ts'
import { readField } from '../format/fields.ts'
import { isPlainObject, parseJson } from '../format/json.ts'
import {
  decodeKey,
  encodeKey,
  encodeParts,
  type Key,
  type Scalar,
  SEPARATOR,
} from '../format/keys.ts'

/**
 * Returns the keys of a row's entries in an index. Only a multi-valued index can have more than one
 * entry per row.
 */
export function toEntryKeys(
  layout: TablesLayout,
  index: StoredIndex,
  key: Key,
  row: unknown,
): string[] {
  if (!isPlainObject(row)) return []
  const values = index.on.map((field) => readField(row, field))
  if (values.includes(undefined)) return []
  const space = layout.space(formatIndexName(index))
  const suffix = index.unique ? '' : SEPARATOR + encodeKey(key)
  const at = values.findIndex(Array.isArray)
  if (at < 0) return [space + encodeParts(values as Scalar[]) + suffix]
  return (values[at] as Scalar[]).map(
    (item) => space + encodeParts(values.with(at, item) as Scalar[]) + suffix,
  )
}

/** Like `toEntryKeys`, but throws UNREADABLE if a stored row cannot be indexed. */
export function toStoredEntryKeys(
  layout: TablesLayout,
  index: StoredIndex,
  key: Key,
  row: unknown,
): string[] {
  try {
    return toEntryKeys(layout, index, key, row)
  } catch (cause) {
    const stored = layout.space(index.table) + encodeKey(key)
    const message = `the row at the key ${stored} cannot be added to ${formatIndexName(index)}: ${formatError(cause)}`
    throw new TablesError('UNREADABLE', message, { cause })
  }
}

/** Parses the primary key stored in an index entry. */
export function parseOwner(entry: string, text: string): Key {
  const key = parseJson(entry, text) as Key
  try {
    encodeKey(key)
    return key
  } catch (cause) {
    const message = `the value of the key ${entry} is not a valid primary key`
    throw new TablesError('UNREADABLE', message, { cause })
  }
}

export function parseRowKey(space: string, stored: string): Key {
  const key = decodeKey(stored.slice(space.length))
  if (key !== undefined) return key
  throw new TablesError('UNREADABLE', `the key ${stored} is not a valid row key`)
}

/**
 * Returns the index keys of a stored row. For a corrupt row, returns an empty array instead of
 * throwing, so that the row can still be overwritten or deleted.
 */
export function findOldEntries(
  layout: TablesLayout,
  index: StoredIndex,
  key: Key,
  text: string | undefined,
): string[] {
  try {
    return toEntryKeys(layout, index, key, text && JSON.parse(text))
  } catch {
    return []
  }
}
