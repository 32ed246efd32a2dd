/**
 * Implements `exportRows`. Bypasses the snapshot cache, which would hold the entire table in
 * memory.
 */
import { Code } from '@coracle/etcd-client'
import { hasCode, unlessAborted } from '@coracle/etcd-client/internal'
import { TablesError } from '../base/errors.ts'
import { retryTransient } from '../base/waiting.ts'
import { Source } from '../commit/source.ts'
import type { Store } from '../commit/store.ts'
import type { Stored } from '../commit/stored.ts'
import { parseJson } from '../format/json.ts'
import { prefixRange, type Range, skipPast } from '../format/keys.ts'
import type { Context } from '../tables/context.ts'
import type { Declarations } from '../tables/declarations.ts'
import { parseRowKey } from '../tables/entries.ts'
import { hasExpired } from '../tables/expiry.ts'
import { FIRST_PAGE_ROWS, nextPageRows } from '../tables/page-size.ts'
import { readCatalog } from '../tables/values.ts'
import { formatLine } from './json-lines.ts'

/** A point-in-time view of a table. */
export interface TableSnapshot {
  readonly table: string
  readonly revision: number
  readonly hasExpired: (row: unknown) => boolean
}

/** Takes the snapshot for an export. The database's query timeout applies to this step. */
export async function openTableSnapshot(
  { buffer }: Context,
  declarations: Declarations,
  table: string,
): Promise<TableSnapshot> {
  await readCatalog(buffer)
  const { attempt } = buffer
  const expiry = declarations.findExpiry(attempt, table)
  const { revision } = attempt.snapshot
  return { table, revision, hasExpired: (row) => hasExpired(attempt, expiry, row) }
}

export async function* formatRows(
  store: Store,
  snapshot: TableSnapshot,
  signal: AbortSignal,
): AsyncGenerator<string, void> {
  const space = store.layout.space(snapshot.table)
  for (let rest = prefixRange(space), limit = FIRST_PAGE_ROWS; ;) {
    const page = await unlessAborted(readPage(store, snapshot, { rest, limit, signal }), signal)
    let bytes = 0
    for (const { key: stored, value: text = '', keyBytes } of page) {
      if (keyBytes) throw new TablesError('UNREADABLE', `the key ${stored} is not UTF-8`)
      const row = { key: parseRowKey(space, stored), value: parseJson(stored, text) }
      if (!snapshot.hasExpired(row.value)) yield formatLine(row)
      bytes += stored.length + text.length
    }
    const last = page[limit - 1]
    if (last === undefined) return
    rest = skipPast(rest, last.key, false)
    limit = nextPageRows(limit, bytes)
  }
}

/** Reads a page, retrying during outages. */
async function readPage(
  store: Store,
  { table, revision }: TableSnapshot,
  { rest, limit, signal }: { rest: Range; limit: number; signal: AbortSignal },
): Promise<Stored[]> {
  const scan = (): Promise<Stored[] | null> =>
    new Source(store, {})
      .scan(rest, { limit, reverse: false }, revision)
      .catch((error: unknown) => {
        if (hasCode(error, Code.OUT_OF_RANGE)) return null
        throw error
      })
  const page = await retryTransient(store.clock, scan, signal)
  if (page !== null) return page
  throw new TablesError(
    'TIMEOUT',
    `the export of ${table} is incomplete, since the cluster no longer has its revision ${revision}: ` +
      'retry and consume the export faster, or increase history retention',
  )
}
