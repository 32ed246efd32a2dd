/**
 * The entries of indexes, which follow from the rows that an attempt writes.
 *
 * The key of an entry is the row's values, followed by the row's key unless the index is unique. So two
 * transactions that claim the same unique values conflict on one key. The value is the row's key.
 */
import { formatError, TablesError } from '../base/errors.ts'
import type { Writes } from '../commit/attempt.ts'
import { formatIndexName, type StoredIndex } from '../format/catalog.ts'
import { isPlainObject, parseJson } from '../format/json.ts'
import {
  decodeKey,
  encodeKey,
  encodeParts,
  type Key,
  type Scalar,
  SEPARATOR,
} from '../format/keys.ts'
import type { Layout } from '../format/layout.ts'
import { type Context, readCatalog } from './context.ts'

/** The key of a row's entry; undefined if the row is not in the index. */
export function toEntryKey(
  layout: Layout,
  index: StoredIndex,
  key: Key,
  row: unknown,
): string | undefined {
  if (!isPlainObject(row)) return undefined
  const values = index.on.map((field) => row[field])
  if (!values.every(isScalar)) return undefined
  const entry = layout.space(formatIndexName(index)) + encodeParts(values)
  return index.unique ? entry : entry + SEPARATOR + encodeKey(key)
}

/** As `toEntryKey`, for a row that was read: one that cannot be in the index is UNREADABLE. */
export function toStoredEntryKey(
  layout: Layout,
  index: StoredIndex,
  key: Key,
  row: unknown,
): string | undefined {
  try {
    return toEntryKey(layout, index, key, row)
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

/** Adds the entries for all rows that the attempt has written. */
export async function maintainIndexes(context: Context): Promise<void> {
  const catalog = await readCatalog(context)
  if (catalog.length === 0) return
  const changes = await Promise.all(catalog.map((index) => listEntryWrites(context, index)))
  for (const writes of changes) for (const [key, value] of writes) context.attempt.set(key, value)
}

/** How the attempt's rows change an index. Throws UNIQUE_VIOLATION. */
export async function listEntryWrites(context: Context, index: StoredIndex): Promise<Writes> {
  const { attempt, store } = context
  const space = store.layout.space(index.table)
  const moves = await Promise.all(
    [...attempt.writes]
      .filter(([stored]) => stored.startsWith(space))
      .map(async ([stored, text]) => {
        const key = parseRowKey(space, stored)
        const from = findOldEntry(store.layout, index, key, await attempt.getBefore(stored))
        return { key, from, to: toEntryKey(store.layout, index, key, text && JSON.parse(text)) }
      }),
  )
  const writes = new Map<string, string | undefined>()
  const changed = moves.filter(({ from, to }) => from !== to)
  await Promise.all(
    changed.map(async ({ key, from }) => {
      if (from === undefined) return
      // Until a unique index is filled, the entry may be that of another row with the same values.
      const isOwn =
        index.ready || !index.unique || (await attempt.getBefore(from)) === JSON.stringify(key)
      if (isOwn) writes.set(from, undefined)
    }),
  )
  const added = changed.flatMap(({ key, to }) => (to === undefined ? [] : [{ key, entry: to }]))
  await addEntries(context, index, added, writes)
  return writes
}

/** Adds entries to `writes`. Throws UNIQUE_VIOLATION if another row has one of them. */
export async function addEntries(
  context: Context,
  index: StoredIndex,
  added: readonly { readonly key: Key; readonly entry: string }[],
  writes: Map<string, string | undefined>,
): Promise<void> {
  const owners = index.unique
    ? await Promise.all(added.map(({ entry }) => findOwner(context, index, entry)))
    : []
  for (const [at, { key, entry }] of added.entries()) {
    const own = JSON.stringify(key)
    const owner = writes.get(entry) ?? owners[at] ?? own
    if (owner !== own) {
      const name = formatIndexName(index)
      const message = `the rows ${owner} and ${own} have the same ${index.on.join(' and ')}, and ${name} is unique`
      throw new TablesError('UNIQUE_VIOLATION', message, { index: name })
    }
    writes.set(entry, own)
  }
}

/** The key, as JSON, of the row that a stored entry names, if that row still has the entry's values. */
async function findOwner(
  { attempt, store }: Context,
  index: StoredIndex,
  entry: string,
): Promise<string | undefined> {
  const owner = await attempt.getBefore(entry)
  if (owner === undefined) return undefined
  const key = parseOwner(entry, owner)
  const text = await attempt.get(store.layout.space(index.table) + encodeKey(key))
  return findOldEntry(store.layout, index, key, text) === entry ? owner : undefined
}

/** A damaged row has no entry to be found, and must not keep a put or a delete from repairing it. */
function findOldEntry(
  layout: Layout,
  index: StoredIndex,
  key: Key,
  text: string | undefined,
): string | undefined {
  try {
    return toEntryKey(layout, index, key, text && JSON.parse(text))
  } catch {
    return undefined
  }
}

function isScalar(value: unknown): value is Scalar {
  return typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean'
}
