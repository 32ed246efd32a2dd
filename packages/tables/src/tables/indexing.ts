/** Index lifecycle: creation, backfill and removal. */
import { formatError, TablesError } from '../base/errors.ts'
import { persist } from '../base/waiting.ts'
import { BinaryKeyError, type Body, type Found } from '../commit/attempt.ts'
import { Draft } from '../commit/draft.ts'
import type { Scheduler } from '../commit/scheduler.ts'
import type { Store } from '../commit/store.ts'
import {
  type DeclaredIndex,
  EXPIRY,
  findIndex,
  findIndexesOf,
  formatCatalog,
  formatIndexName,
  parseCatalog,
  type StoredIndex,
  withIndexes,
  withoutIndex,
} from '../format/catalog.ts'
import { formatField, isSameField } from '../format/fields.ts'
import { parseJson } from '../format/json.ts'
import { encodeKey, prefixRange } from '../format/keys.ts'
import { runAlone } from './alone.ts'
import { parseRowKey, toStoredEntryKeys } from './entries.ts'
import { evictDuplicates } from './expiry.ts'
import { checkIndexPaths } from './index-paths.ts'
import { skipPast } from './listing.ts'
import { applyMoves, type Move, writeEntries } from './moves.ts'
import { Stride } from './stride.ts'
import { readCatalog } from './values.ts'

/**
 * Adds missing indexes to the catalog and returns them. An index on an empty table is ready
 * immediately.
 */
export async function declareIndexes(
  draft: Draft,
  declared: readonly DeclaredIndex[],
): Promise<StoredIndex[]> {
  const { layout } = draft.store
  const catalog = await readCatalog(draft)
  const added: StoredIndex[] = []
  for (const index of declared) {
    const name = formatIndexName(index)
    if (findIndex(catalog, name) !== undefined) continue
    added.push({ ...index, ready: await isEmpty(draft, index.table) })
    // Discard old backfill progress, because the index was not maintained while it was missing from
    // the catalog.
    const progress = [layout.fillCursor(name), layout.checkMarker(name)]
    await draft.attempt.load(progress)
    for (const key of progress) if (draft.attempt.peek(key) !== undefined) draft.set(key, undefined)
  }
  if (added.length > 0) draft.set(layout.catalog, formatCatalog(withIndexes(catalog, added)))
  return added
}

/**
 * Backfills an index. Returns true when it is ready, or false if it is not in the catalog. One pass
 * is enough, because writers maintain the index from the moment it is declared.
 */
export async function fillIndex(
  store: Store,
  scheduler: Scheduler,
  declared: DeclaredIndex,
  signal: AbortSignal,
): Promise<boolean> {
  const deadline = { signal, timeoutMs: Infinity }
  const read: Body = (attempt) => readIndex(new Draft(attempt), declared)
  const stride = new Stride(store)
  const step = (begin: () => number): Promise<unknown> =>
    scheduler.transact((attempt) => fillSome(new Draft(attempt), declared, begin()), deadline)
  const fill = async (): Promise<void> => {
    for (let isDone: unknown = false; !isDone;) isDone = await stride.step(step)
  }
  const fillUntilReady = async (): Promise<boolean> => {
    for (;;) {
      const index = (await scheduler.read(read, deadline)) as StoredIndex | undefined
      if (index?.ready !== false) return index !== undefined
      await runAlone(store, formatIndexName(declared), signal, fill)
    }
  }
  return await persist(store.clock, fillUntilReady, signal)
}

/** Removes an index and its entries atomically, so that it can safely be recreated at any time. */
export async function dropIndex(
  { link, layout }: Store,
  name: string,
  signal: AbortSignal,
): Promise<void> {
  for (;;) {
    const pair = await link.ask((etcd, options) => etcd.get(layout.catalog, options), { signal })
    const catalog = parseCatalog(layout.catalog, pair?.text)
    if (pair === null || findIndex(catalog, name) === undefined) return
    const compare = [{ key: layout.catalog, modRevision: pair.modRevision }]
    const success = [
      { put: layout.catalog, value: formatCatalog(withoutIndex(catalog, name)) },
      { delete: { prefix: layout.space(name) } },
      { delete: layout.fillCursor(name) },
      { delete: layout.checkMarker(name) },
    ]
    if ((await link.txn({ compare, success }, { signal })).succeeded) return
  }
}

/** Returns the updates that add existing rows to an index. */
export async function listArrivals(
  { store }: Draft,
  index: StoredIndex,
  rows: readonly Found[],
): Promise<Move[]> {
  const { layout, pacer } = store
  const moves = await pacer.map(rows, ([stored, text]) => {
    const key = parseRowKey(layout.space(index.table), stored)
    const row = parseJson(stored, text)
    if (index.name !== EXPIRY) checkStoredPaths(store, index, stored, row)
    const entries = toStoredEntryKeys(layout, index, key, row)
    return entries.map((to) => ({ key, from: undefined, to }))
  })
  return moves.flat()
}

/**
 * Throws INCOMPATIBLE if the declaration differs from the stored definition, which other processes
 * may still use.
 */
export function checkSame(stored: StoredIndex | undefined, declared: DeclaredIndex): void {
  if (stored === undefined || isSame(stored, declared)) return
  if (stored.name === EXPIRY)
    throw new TablesError(
      'INCOMPATIBLE',
      `the rows of ${stored.table} expire by ${stored.on.map(formatField).join()}, and expiresAt is ${declared.on.map(formatField).join()}: drop the index ${formatIndexName(stored)} when no running code has the old field`,
    )
  const describe = ({ on, unique }: DeclaredIndex): string => JSON.stringify({ on, unique })
  throw new TablesError(
    'INCOMPATIBLE',
    `the index ${formatIndexName(stored)} is stored as ${describe(stored)} and declared as ${describe(declared)}: give the changed index a new name`,
  )
}

function checkStoredPaths(store: Store, index: StoredIndex, stored: string, row: unknown): void {
  try {
    checkIndexPaths(store, formatIndexName(index), index, row)
  } catch (cause) {
    throw new TablesError('UNREADABLE', `at the key ${stored}, ${formatError(cause)}`, { cause })
  }
}

function isSame({ on, unique }: DeclaredIndex, other: DeclaredIndex): boolean {
  const hasSameFields =
    on.length === other.on.length && on.every((each, at) => isSameField(each, other.on[at]))
  return hasSameFields && unique === other.unique
}

/**
 * Treats a malformed key as a row, so that it fails the backfill instead of index registration,
 * which all calls wait for.
 */
async function isEmpty(draft: Draft, table: string): Promise<boolean> {
  const rows = prefixRange(draft.store.layout.space(table))
  try {
    return (await draft.scan(rows, { limit: 1, reverse: false })).length === 0
  } catch (error) {
    if (error instanceof BinaryKeyError) return false
    throw error
  }
}

/** Backfills the next batch of rows. Returns true when the backfill is complete. */
async function fillSome(draft: Draft, declared: DeclaredIndex, limit: number): Promise<boolean> {
  const { layout } = draft.store
  const index = await readIndex(draft, declared)
  if (index?.ready !== false) return true
  const name = formatIndexName(index)
  const space = layout.space(index.table)
  const cursor = layout.fillCursor(name)
  const done = await draft.get(cursor)
  const rest =
    done === undefined
      ? prefixRange(space)
      : skipPast(prefixRange(space), layout.prefix + done, false)
  const rows = await draft.scan(rest, { limit, reverse: false })
  await enter(draft, index, await listArrivals(draft, index, rows))
  const last = rows[limit - 1]?.[0]
  draft.set(cursor, last?.slice(layout.prefix.length))
  if (last !== undefined) return false
  const others = withoutIndex(await readCatalog(draft), name)
  draft.set(layout.catalog, formatCatalog(withIndexes(others, [{ ...index, ready: true }])))
  return true
}

/** Writes backfill entries, deleting any expired rows that would violate uniqueness. */
async function enter(draft: Draft, index: StoredIndex, moves: readonly Move[]): Promise<void> {
  const catalog = await readCatalog(draft)
  const space = draft.store.layout.space(index.table)
  await evictDuplicates(draft, catalog, index, moves)
  const staying = moves.filter(({ key }) => !draft.ownWrites.has(space + encodeKey(key)))
  await writeEntries(draft, findIndexesOf(catalog, index.table))
  await applyMoves(draft, index, staying)
}

async function readIndex(draft: Draft, declared: DeclaredIndex): Promise<StoredIndex | undefined> {
  const stored = findIndex(await readCatalog(draft), formatIndexName(declared))
  checkSame(stored, declared)
  return stored
}
