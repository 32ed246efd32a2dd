/** Computes and applies the index updates for a transaction's writes. */
import { TablesError } from '../base/errors.ts'
import { settleAll } from '../base/waiting.ts'
import type { Writes } from '../commit/attempt.ts'
import type { WriteBuffer } from '../commit/write-buffer.ts'
import { formatIndexName, type StoredIndex } from '../format/catalog.ts'
import { formatField } from '../format/fields.ts'
import { encodeKey, type Key } from '../format/keys.ts'
import { findOldEntries, parseOwner, parseRowKey, toEntryKeys } from './entries.ts'

/**
 * A change to a row's index entry. `from` is the old index key (undefined for an insert), and `to`
 * is the new index key (undefined for a delete).
 */
export interface IndexUpdate {
  readonly key: Key
  readonly from: string | undefined
  readonly to: string | undefined
}

/**
 * A row that has the same value as another row in a unique index. This is an error only if both
 * rows still have that value when the transaction ends.
 */
interface Duplicate {
  readonly key: Key
  readonly entry: string
  /** The JSON-encoded primary key of the row that already has this unique value. */
  readonly holder: string
}

export interface EntryPlan {
  readonly writes: Writes
  readonly duplicates: readonly Duplicate[]
}

/**
 * Computes the index updates for `writes`, which defaults to all writes in the transaction and its
 * parents.
 */
export async function listIndexUpdates(
  buffer: WriteBuffer,
  index: StoredIndex,
  writes: Writes = buffer.listWrites(),
): Promise<IndexUpdate[]> {
  const { attempt, store } = buffer
  const space = store.layout.space(index.table)
  const rows = [...writes].filter(([stored]) => stored.startsWith(space))
  if (rows.length === 0) return []
  const before = await attempt.getAll(rows.map(([stored]) => stored))
  const updates: IndexUpdate[] = []
  await store.pacer.each(rows.entries(), ([at, [stored, text]]) => {
    const key = parseRowKey(space, stored)
    const left = new Set(findOldEntries(store.layout, index, key, before[at]))
    for (const to of toEntryKeys(store.layout, index, key, text && JSON.parse(text)))
      updates.push({ key, from: left.delete(to) ? to : undefined, to })
    for (const from of left) updates.push({ key, from, to: undefined })
  })
  // Repair the index while writing the row. Even if the indexed value is unchanged, its entry may
  // be missing because an external tool wrote the row.
  const isKept = ({ from, to }: IndexUpdate): boolean =>
    index.ready && to !== undefined && from === to
  await attempt.load(updates.filter(isKept).map(({ to }) => to as string))
  return updates.flatMap((update) => {
    if (update.from !== update.to) return update
    const isMissing =
      isKept(update) && attempt.peek(update.to as string) !== JSON.stringify(update.key)
    return isMissing ? { ...update, from: undefined } : []
  })
}

/**
 * Records an index read for conflict detection in a nested transaction. A concurrent write
 * conflicts if the predicate returns true for one of the written row's index keys.
 */
export function dependOnEntries(
  buffer: WriteBuffer,
  index: StoredIndex,
  isSeen: (entry: string) => boolean,
): void {
  const { layout } = buffer.store
  const space = layout.space(index.table)
  buffer.dependOn((stored, text) => {
    if (!stored.startsWith(space)) return false
    return findOldEntries(layout, index, parseRowKey(space, stored), text).some(isSeen)
  })
}

export async function planEntries(
  buffer: WriteBuffer,
  index: StoredIndex,
  updates: readonly IndexUpdate[],
): Promise<EntryPlan> {
  const writes = new Map<string, string | undefined>()
  const duplicates: Duplicate[] = []
  const [left, holders] = await Promise.all([
    listRemovedEntries(buffer, index, updates),
    index.unique ? findHolders(buffer, index, updates) : null,
  ])
  for (const entry of left) writes.set(entry, undefined)
  for (const { key, to: entry } of updates) {
    if (entry === undefined) continue
    const own = JSON.stringify(key)
    const holder = writes.get(entry) ?? holders?.get(entry) ?? own
    if (holder === own) writes.set(entry, own)
    else duplicates.push({ key, entry, holder })
  }
  return { writes, duplicates }
}

/** Applies index updates. Throws UNIQUE_VIOLATION on a duplicate. */
export async function applyIndexUpdates(
  buffer: WriteBuffer,
  index: StoredIndex,
  updates: readonly IndexUpdate[],
): Promise<void> {
  if (updates.length === 0) return
  const { writes, duplicates } = await planEntries(buffer, index, updates)
  if (duplicates[0] !== undefined) throw violation(index, duplicates[0])
  for (const [entry, owner] of writes) buffer.set(entry, owner)
}

/** Updates the indexes for all written rows. Throws UNIQUE_VIOLATION on a duplicate. */
export function writeEntries(buffer: WriteBuffer, indexes: readonly StoredIndex[]): Promise<void> {
  return settleAll(
    indexes.map(
      async (index) =>
        await applyIndexUpdates(buffer, index, await listIndexUpdates(buffer, index)),
    ),
  )
}

/**
 * Throws UNIQUE_VIOLATION if a row written by this nested transaction violates the unique index.
 */
export async function checkOwnRows(buffer: WriteBuffer, index: StoredIndex): Promise<void> {
  const space = buffer.store.layout.space(index.table)
  const isOwn = (key: Key): boolean => buffer.ownWrites.has(space + encodeKey(key))
  const updates = await listIndexUpdates(buffer, index)
  dependOnEntries(buffer, index, (entry) =>
    updates.some(({ key, to }) => to === entry && isOwn(key)),
  )
  const { duplicates } = await planEntries(buffer, index, updates)
  const own = duplicates.find(({ key, holder }) => isOwn(key) || isOwn(JSON.parse(holder) as Key))
  if (own !== undefined) throw violation(index, own)
}

async function listRemovedEntries(
  { attempt }: WriteBuffer,
  index: StoredIndex,
  updates: readonly IndexUpdate[],
): Promise<string[]> {
  const leaving = updates.filter(({ from }) => from !== undefined)
  const entries = leaving.map(({ from }) => from as string)
  if (index.ready || !index.unique) return entries
  // While a unique index is being built, two rows can still have the same value. Delete an index
  // entry only if it refers to the row being changed.
  const owners = await attempt.getAll(entries)
  return entries.filter((_, at) => owners[at] === JSON.stringify(leaving[at]?.key))
}

/**
 * Finds the rows that already have the unique values being written. Returns a map from index key to
 * JSON-encoded primary key. Stale index entries are ignored.
 */
async function findHolders(
  buffer: WriteBuffer,
  index: StoredIndex,
  updates: readonly IndexUpdate[],
): Promise<Map<string, string>> {
  const { layout } = buffer.store
  const entries = updates.flatMap(({ to }) => to ?? [])
  const owners = await buffer.attempt.getAll(entries)
  const taken = entries.flatMap((entry, at) => {
    const owner = owners[at]
    return owner === undefined ? [] : { entry, owner, key: parseOwner(entry, owner) }
  })
  if (taken.length === 0) return new Map()
  const rows = await buffer.getAll(
    taken.map(({ key }) => layout.space(index.table) + encodeKey(key)),
  )
  return new Map(
    taken
      .filter(({ entry, key }, at) => findOldEntries(layout, index, key, rows[at]).includes(entry))
      .map(({ entry, owner }) => [entry, owner]),
  )
}

/** The message omits the other row's key, because it may identify another user. */
function violation(index: StoredIndex, { key }: Duplicate): TablesError {
  const name = formatIndexName(index)
  const message = `the row ${JSON.stringify(key)} has the same ${index.on.map(formatField).join(' and ')} as another row, and ${name} is unique`
  return new TablesError('UNIQUE_VIOLATION', message, { index: name })
}
