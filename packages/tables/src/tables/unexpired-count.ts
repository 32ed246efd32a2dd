/**
 * Excludes expired rows from a count. The server counts keys, which include those of expired rows
 * that are not deleted yet. The expiry index finds these rows without a scan of the others.
 */
import type { Attempt } from '../commit/attempt.ts'
import type { WriteBuffer } from '../commit/write-buffer.ts'
import { EXPIRY, formatIndexName } from '../format/catalog.ts'
import { toPastRange } from '../format/expiry-times.ts'
import { parseJson } from '../format/json.ts'
import { encodeKey, type Range } from '../format/keys.ts'
import type { Declarations } from './declarations.ts'
import { parseOwner } from './entries.ts'
import { hasExpired } from './expiry.ts'

const ALL = { limit: Infinity, reverse: false }

/** A selection of a table or an index. Rows are identified by their storage keys. */
export interface Counter {
  readonly table: string
  /** Counts the selected keys, including those of expired rows. */
  countKeys(): Promise<number>
  /** Returns false if the row's key alone shows that it is not selected. */
  maySelect(stored: string): boolean
  /** Returns how many of the selected keys belong to the row. */
  countKeysOf(stored: string, row: unknown): number
  list(): Promise<readonly unknown[]>
}

/** Adds the expiry index read of `countUnexpired` to the snapshot's first request. */
export function prefetchDue(attempt: Attempt, declarations: Declarations, table: string): void {
  if (declarations.findExpiry(attempt, table))
    attempt.snapshot.prefetch(toDueRange(attempt, table), ALL)
}

export async function countUnexpired(
  buffer: WriteBuffer,
  declarations: Declarations,
  counter: Counter,
): Promise<number> {
  const { attempt, store } = buffer
  const { table } = counter
  const space = store.layout.space(table)
  const isCandidate = (key: string): boolean => key.startsWith(space) && counter.maySelect(key)
  // The transaction's own rows are not in the expiry index until it commits.
  const rows = new Map<string, string | undefined>()
  for (const [key, text] of buffer.listWrites()) if (isCandidate(key)) rows.set(key, text)
  let total = await counter.countKeys()
  const expiry = declarations.findExpiry(attempt, table)
  if (total === 0 || expiry === undefined) return total
  if (!expiry.isReady) return (await counter.list()).length
  const due = await attempt.scan(toDueRange(attempt, table), ALL)
  const owners = await store.pacer.mapKeys(due, (entry) => space + encodeKey(parseOwner(...entry)))
  const unread = owners.filter((key) => isCandidate(key) && !rows.has(key))
  // A write that changes the result also changes the counted range or the due range.
  const texts = await attempt.getCovered(unread)
  unread.forEach((key, at) => rows.set(key, texts[at]))
  await store.pacer.each(rows, ([key, text]) => {
    const row = parseJson(key, text ?? 'null')
    if (hasExpired(attempt, expiry, row)) total -= counter.countKeysOf(key, row)
  })
  return total
}

function toDueRange({ store, date }: Attempt, table: string): Range {
  return toPastRange(store.layout.space(formatIndexName({ table, name: EXPIRY })), date)
}
