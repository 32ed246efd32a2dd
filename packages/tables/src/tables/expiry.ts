/**
 * Handles rows that have expired but have not been deleted yet. Reads skip these rows, and unique
 * constraints ignore them.
 *
 * If a new row has the same unique value as an expired row, the expired row is deleted in the same
 * transaction. Otherwise a process whose clock is behind would see both rows.
 */
import type { Attempt } from '../commit/attempt.ts'
import type { WriteBuffer } from '../commit/write-buffer.ts'
import type { Store } from '../commit/store.ts'
import {
  type Catalog,
  EXPIRY,
  type Expiry,
  findExpiry,
  formatIndexName,
  type StoredIndex,
} from '../format/catalog.ts'
import { isPlausible, isSentinel, mayExpire, toSentinelRange } from '../format/expiry-times.ts'
import { toTime } from '../format/fields.ts'
import { isPlainObject, parseJson } from '../format/json.ts'
import { contains, encodeKey, type Key } from '../format/keys.ts'
import { listIndexUpdates, type IndexUpdate, planEntries } from './index-updates.ts'

export function hasExpired(attempt: Attempt, expiry: Expiry | undefined, row: unknown): boolean {
  if (expiry === undefined || !isPlainObject(row)) return false
  const time = toTime(row[expiry.field])
  const rules = { date: attempt.date, strict: attempt.store.strict }
  return time !== undefined && mayExpire(time, expiry, rules) && attempt.hasPassed(time)
}

/** Whether the row's expiry time is a sentinel such as 0, which may mean "never expires". */
export function hasSentinel(store: Store, field: string | undefined, row: unknown): boolean {
  return (
    field !== undefined && isPlainObject(row) && isSentinel(toTime(row[field]), store.clock.date())
  )
}

export function describeSentinel(subject: string): string {
  return (
    `${subject} has an expiry time such as 0, -1 or the year 1, which means "already expired": ` +
    'use null for a row that never expires, or delete the row'
  )
}

/**
 * Warns if the transaction adds a sentinel time to an expiry index. It checks the buffered index
 * entries, so it also works in a process that does not declare `expiresAt`.
 */
export function warnAboutSentinels(buffer: WriteBuffer, index: StoredIndex): void {
  if (index.name !== EXPIRY) return
  const { attempt, store, ownWrites } = buffer
  const name = formatIndexName(index)
  const sentinels = toSentinelRange(store.layout.space(name), attempt.date)
  if (![...ownWrites].some(([key, owner]) => owner !== undefined && contains(sentinels, key)))
    return
  const message = describeSentinel(`a row of ${index.table}`)
  store.warn(
    index.ready ? message : `${message}. The row does not expire, because ${name} is not ready`,
  )
}

/** Throws a TypeError if the row's expiry time is malformed or appears to use the wrong unit. */
export function checkExpiry(
  store: Store,
  { table, subject, field }: { table: string; subject: string; field: string | undefined },
  row: unknown,
): void {
  if (field === undefined || !isPlainObject(row) || (row[field] ?? null) === null) return
  const [time, date] = [toTime(row[field]), store.clock.date()]
  if (time === undefined)
    throw new TypeError(
      `${subject}.${field} must be milliseconds since 1970, a time such as 2030-01-31T12:00:00Z, or null`,
    )
  if (!isPlausible(time, { date, strict: false }))
    throw new TypeError(
      `${subject}.${field} must be milliseconds since 1970, but is a time in the 1970s: multiply seconds by 1000`,
    )
  if (!isPlausible(time, { date, strict: true })) store.rejectOrWarn(describeSuspiciousTime(table))
}

export function describeSuspiciousTime(table: string): string {
  return (
    `a row of ${table} expires in January 1970 or after the year 9999, which suggests a duration or a wrong unit: ` +
    'use milliseconds since 1970, or null to keep the row'
  )
}

/**
 * Deletes expired rows that would otherwise cause a unique constraint violation. `updates` defaults
 * to the index changes made by this transaction.
 */
export async function evictDuplicates(
  buffer: WriteBuffer,
  catalog: Catalog,
  index: StoredIndex,
  updates?: readonly IndexUpdate[],
): Promise<void> {
  const expiry = index.unique ? findExpiry(catalog.indexes, index.table) : undefined
  if (expiry === undefined) return
  const { duplicates } = await planEntries(
    buffer,
    index,
    updates ?? (await listIndexUpdates(buffer, index)),
  )
  const space = buffer.store.layout.space(index.table)
  const keys = duplicates
    .flatMap(({ key, holder }) => [key, JSON.parse(holder) as Key])
    .map((key) => space + encodeKey(key))
  const texts = await buffer.getAll(keys)
  keys.forEach((stored, at) => {
    const row = parseJson(stored, texts[at] ?? 'null')
    if (hasExpired(buffer.attempt, expiry, row)) buffer.set(stored, undefined)
  })
}
