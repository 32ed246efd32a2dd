/**
 * Rows that have expired, and are not deleted yet. Reads leave them out, and they give way in unique indexes.
 *
 * Such a row is deleted by the transaction that takes its values. If it were only ignored, a process with a
 * slower clock would see two rows with the same values.
 */
import type { Attempt } from '../commit/attempt.ts'
import type { Draft } from '../commit/draft.ts'
import { type Catalog, findExpiryField, type StoredIndex } from '../format/catalog.ts'
import { toTime } from '../format/fields.ts'
import { isPlainObject, parseJson } from '../format/json.ts'
import { encodeKey, type Key } from '../format/keys.ts'
import { listMoves, type Move, planEntries } from './moves.ts'

/** `field` is undefined if the rows of the table do not expire. */
export function hasExpired(attempt: Attempt, field: string | undefined, row: unknown): boolean {
  if (field === undefined || !isPlainObject(row)) return false
  const time = toTime(row[field])
  return time !== undefined && attempt.hasPassed(time)
}

/** Throws a TypeError if the row would silently stay for ever. */
export function checkExpiry(subject: string, field: string | undefined, row: unknown): void {
  if (field === undefined || !isPlainObject(row)) return
  if ((row[field] ?? null) === null || toTime(row[field]) !== undefined) return
  throw new TypeError(
    `${subject}.${field} must be milliseconds since 1970, a time such as 2030-01-31T12:00:00Z, or null`,
  )
}

/** Deletes the expired rows that would be duplicates after the moves, which by default are those of the draft. */
export async function evictDuplicates(
  draft: Draft,
  catalog: Catalog,
  index: StoredIndex,
  moves?: readonly Move[],
): Promise<void> {
  const field = index.unique ? findExpiryField(catalog.indexes, index.table) : undefined
  if (field === undefined) return
  const { duplicates } = await planEntries(draft, index, moves ?? (await listMoves(draft, index)))
  const space = draft.store.layout.space(index.table)
  const keys = duplicates
    .flatMap(({ key, holder }) => [key, JSON.parse(holder) as Key])
    .map((key) => space + encodeKey(key))
  const texts = await draft.getAll(keys)
  keys.forEach((stored, at) => {
    const row = parseJson(stored, texts[at] ?? 'null')
    if (hasExpired(draft.attempt, field, row)) draft.set(stored, undefined)
  })
}
