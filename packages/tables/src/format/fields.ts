/**
 * What an index takes from a row. This is a stored format: a field is data in the catalog, and never a
 * function, so that code which does not declare an index can maintain it.
 */
import { isPlainObject } from './json.ts'
import type { Scalar } from './keys.ts'

/** A string names a field of the row itself. Format 1 has no other kind. */
export type StoredField = string | StoredPath

export interface StoredPath {
  readonly path: readonly string[]
  /** Every array along the path stands for its items. An index has at most one such field. */
  readonly each?: true
  readonly lowerCase?: true
  /** The value is a time, and counts in milliseconds since 1970. */
  readonly time?: true
}

/** With an offset, or its meaning would depend on the time zone of the process. */
const ISO_TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d(?::\d\d(?:\.\d+)?)?(?:Z|[+-]\d\d:\d\d)$/

/** Undefined if the row has no value that an index can hold. With `each`, an array of the distinct values. */
export function readField(
  row: Record<string, unknown>,
  field: StoredField,
): Scalar | Scalar[] | undefined {
  if (typeof field === 'string') {
    const value = row[field]
    return isScalar(value) ? value : undefined
  }
  let values: unknown[] = [row]
  for (const step of field.path) {
    values = values.map((value) => (isPlainObject(value) ? value[step] : undefined))
    if (field.each) values = values.flat(Infinity)
  }
  if (field.time) values = values.map(toTime)
  const indexed = values.filter(isScalar).map((value) => toIndexed(field, value))
  return field.each ? [...new Set(indexed)] : indexed[0]
}

/** The value as the index has it. Whoever looks for a value converts it as the rows do. */
export function toIndexed(field: StoredField | undefined, value: Scalar): Scalar {
  const isFolded = typeof field === 'object' && field.lowerCase && typeof value === 'string'
  return isFolded ? value.toLowerCase() : value
}

/** In milliseconds since 1970; undefined if the value is no time. */
export function toTime(value: unknown): number | undefined {
  // oxlint-disable-next-line no-restricted-globals -- this reads no clock
  const time = typeof value === 'string' && ISO_TIME.test(value) ? Date.parse(value) : value
  return Number.isFinite(time) ? (time as number) : undefined
}

export function isEach(field: StoredField): boolean {
  return typeof field === 'object' && field.each === true
}

export function isSameField(a: StoredField, b: StoredField | undefined): boolean {
  return typeof a === 'string' ? a === b : JSON.stringify(a) === JSON.stringify(b)
}

/** For messages. */
export function formatField(field: StoredField): string {
  return typeof field === 'string' ? field : field.path.join('.')
}

function isScalar(value: unknown): value is Scalar {
  return typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean'
}
