/**
 * The entries of indexes.
 *
 * The key of an entry is the row's values, followed by the row's key unless the index is unique. So two
 * transactions that claim the same unique values conflict on one key. The value is the row's key.
 */
import type { TablesLayout } from '@coracle/etcd-protocol'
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

/** The keys of a row's entries: none if it is not in the index, and several only with `each`. */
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

/** As `toEntryKeys`, for a row that was read: one that cannot be in the index is UNREADABLE. */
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
    const message = `the row at the key ${stored} cannot enter ${formatIndexName(index)}: ${formatError(cause)}`
    throw new TablesError('UNREADABLE', message, { cause })
  }
}

/** The key of the row that an entry names. */
export function parseOwner(entry: string, text: string): Key {
  const key = parseJson(entry, text) as Key
  try {
    encodeKey(key)
    return key
  } catch (cause) {
    const message = `the value of the key ${entry} is not the key of a row`
    throw new TablesError('UNREADABLE', message, { cause })
  }
}

export function parseRowKey(space: string, stored: string): Key {
  const key = decodeKey(stored.slice(space.length))
  if (key !== undefined) return key
  throw new TablesError('UNREADABLE', `the key ${stored} is not encoded as the key of a row`)
}

/** A damaged row has no entry to be found, and must not keep a put or a delete from repairing it. */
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
