/** The life of an index: it enters the catalog, is filled with the rows before it, and is dropped. */
import { coordination, LockLostError } from '@coracle/coordination'
import { TablesError } from '../base/errors.ts'
import { persist } from '../base/waiting.ts'
import { BinaryKeyError } from '../commit/attempt.ts'
import type { Scheduler } from '../commit/scheduler.ts'
import type { Store } from '../commit/store.ts'
import {
  type Catalog,
  findIndex,
  formatCatalog,
  formatIndexName,
  parseCatalog,
  type StoredIndex,
} from '../format/catalog.ts'
import { parseJson } from '../format/json.ts'
import { prefixRange } from '../format/keys.ts'
import { type Context, readCatalog } from './context.ts'
import { addEntries, parseRowKey, toStoredEntryKey } from './entries.ts'
import { skipPast } from './listing.ts'

export type DeclaredIndex = Omit<StoredIndex, 'ready'>

/** Leaves room in the commit for the cursor, the catalog and the session, and for other transactions. */
const FILL_SHARE = 0.375

/** Adds the indexes that the catalog lacks. One on an empty table is ready at once. */
export async function declareIndexes(
  context: Context,
  declared: readonly DeclaredIndex[],
): Promise<void> {
  const { attempt, store } = context
  const catalog = await readCatalog(context)
  const added: StoredIndex[] = []
  for (const index of declared) {
    const known = findIndex(catalog, formatIndexName(index))
    if (known !== undefined) checkSame(known, index)
    else added.push({ ...index, ready: await isEmpty(context, index.table) })
  }
  if (added.length > 0) attempt.set(store.layout.catalog, formatCatalog([...catalog, ...added]))
}

/**
 * Resolves when the index is ready. Writers maintain it from its declaration on, so one pass over the
 * rows is enough. The lock only keeps processes from doing the same work.
 */
export async function fillIndex(
  store: Store,
  scheduler: Scheduler,
  name: string,
  signal: AbortSignal,
): Promise<void> {
  const patience = { signal, timeoutMs: Infinity }
  const { lock } = coordination(store.etcd, { prefix: store.layout.locks, onError() {} })
  const isReady = (): Promise<unknown> =>
    scheduler.read(
      async (attempt) => (await readIndex({ store, attempt, mayWrite: false }, name)).ready,
      patience,
    )
  let rows = Math.floor(store.maxTxnOps * FILL_SHARE)
  const fill = async (): Promise<void> => {
    for (let isDone: unknown = false; !isDone;) {
      try {
        isDone = await scheduler.transact(
          (attempt) => fillSome({ store, attempt, mayWrite: true }, name, rows),
          patience,
        )
      } catch (error) {
        if (!(error instanceof TablesError && error.code === 'TOO_LARGE') || rows === 1) throw error
        rows = Math.ceil(rows / 2)
      }
    }
  }
  await persist(async () => {
    while (!(await isReady()))
      await lock(name, { signal }, fill).catch((error: unknown) => {
        if (!(error instanceof LockLostError)) throw error
      })
  }, signal)
}

/** Removes the index and its entries in one step, so that it can be declared again at any time. */
export async function dropIndex(
  { etcd, layout }: Store,
  name: string,
  signal: AbortSignal | undefined,
): Promise<void> {
  for (;;) {
    const pair = await etcd.get(layout.catalog, { signal })
    const catalog = parseCatalog(layout.catalog, pair?.text)
    if (pair === null || findIndex(catalog, name) === undefined) return
    const compare = [{ key: layout.catalog, modRevision: pair.modRevision }]
    const success = [
      { put: layout.catalog, value: formatCatalog(omit(catalog, name)) },
      { delete: { prefix: layout.space(name) } },
      { delete: layout.fillCursor(name) },
    ]
    if ((await etcd.txn({ compare, success }, { signal })).succeeded) return
  }
}

/** All calls wait for the declarations, so a key that is in the way must fail only the filling. */
async function isEmpty({ attempt, store }: Context, table: string): Promise<boolean> {
  const rows = prefixRange(store.layout.space(table))
  try {
    return (await attempt.scan(rows, { limit: 1, reverse: false })).length === 0
  } catch (error) {
    if (error instanceof BinaryKeyError) return false
    throw error
  }
}

/** Enters the next rows, and tells whether they were the last. */
async function fillSome(context: Context, name: string, limit: number): Promise<boolean> {
  const { attempt, store } = context
  const { layout } = store
  const index = await readIndex(context, name)
  if (index.ready) return true
  const space = layout.space(index.table)
  const cursor = layout.fillCursor(name)
  const done = await attempt.get(cursor)
  const rest =
    done === undefined
      ? prefixRange(space)
      : skipPast(prefixRange(space), layout.prefix + done, false)
  const rows = await attempt.scan(rest, { limit, reverse: false })
  const added = rows.flatMap(([stored, text]) => {
    const key = parseRowKey(space, stored)
    const entry = toStoredEntryKey(layout, index, key, parseJson(stored, text))
    return entry === undefined ? [] : [{ key, entry }]
  })
  await addEntries(context, index, added, attempt.writes)
  const last = rows[limit - 1]?.[0]
  attempt.set(cursor, last?.slice(layout.prefix.length))
  if (last !== undefined) return false
  attempt.set(
    layout.catalog,
    formatCatalog([...omit(await readCatalog(context), name), { ...index, ready: true }]),
  )
  return true
}

async function readIndex(context: Context, name: string): Promise<StoredIndex> {
  const index = findIndex(await readCatalog(context), name)
  if (index !== undefined) return index
  throw new TablesError('INDEX_NOT_READY', `the index ${name} was dropped`, { index: name })
}

function omit(catalog: Catalog, name: string): Catalog {
  return catalog.filter((index) => formatIndexName(index) !== name)
}

/** Code that still runs may rely on the index as it is. */
function checkSame(known: StoredIndex, declared: DeclaredIndex): void {
  const describe = ({ on, unique }: DeclaredIndex): string => JSON.stringify({ on, unique })
  if (describe(known) === describe(declared)) return
  throw new TablesError(
    'INCOMPATIBLE',
    `the index ${formatIndexName(known)} is stored as ${describe(known)} and declared as ${describe(declared)}: give the changed index a new name`,
  )
}
