/**
 * Extracts the values to index from a row. Indexed fields are described by JSON rather than by
 * functions, so that the definitions can be stored and shared by all processes.
 */
import { isPlainObject } from './json.ts'
import type { Scalar } from './keys.ts'

/**
 * An indexed field: either a top-level field name or a path. Storage format version 1 supports only
 * field names.
 */
export type StoredField = string | StoredPath

interface StoredPath {
  readonly path: readonly string[]
  /**
   * Creates one index entry per array element (a multi-valued index). Only one field of an index
   * may set this option.
   */
  readonly each?: true
  readonly lowerCase?: true
  /** Indexes the value as a timestamp, in milliseconds since the Unix epoch. */
  readonly time?: true
}

/**
 * Matches an ISO 8601 timestamp. The UTC offset is required, so that parsing does not depend on the
 * local time zone.
 */
const ISO_TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d(?::\d\d(?:\.\d+)?)?(?:Z|[+-]\d\d:\d\d)$/

/**
 * Returns the value to index for a row's field, or undefined if the field is missing or cannot be
 * indexed. For a multi-valued field, returns an array of distinct values.
 */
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

/**
 * Converts a string to lower case if the index field is case-insensitive. Used for both writes and
 * lookups.
 */
export function toIndexed(field: StoredField | undefined, value: Scalar): Scalar {
  const isFolded = typeof field === 'object' && field.lowerCase && typeof value === 'string'
  return isFolded ? value.toLowerCase() : value
}

/** Converts to milliseconds since the Unix epoch. Returns undefined for an invalid timestamp. */
export function toTime(value: unknown): number | undefined {
  // oxlint-disable-next-line no-restricted-globals -- parsing does not read the clock
  const time = typeof value === 'string' && ISO_TIME.test(value) ? Date.parse(value) : value
  return Number.isFinite(time) ? (time as number) : undefined
}

export function isEach(field: StoredField): boolean {
  return typeof field === 'object' && field.each === true
}

export function isSameField(a: StoredField, b: StoredField | undefined): boolean {
  return typeof a === 'string' ? a === b : JSON.stringify(a) === JSON.stringify(b)
}

/** Formats a field path for error messages. */
export function formatField(field: StoredField): string {
  return typeof field === 'string' ? field : field.path.join('.')
}

function isScalar(value: unknown): value is Scalar {
  return typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean'
}
