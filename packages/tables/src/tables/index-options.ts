/** Validates index declarations and converts them to the catalog format. */
import { checkType } from '@coracle/etcd-client/internal'
import { checkName, checkOptions } from '../base/checks.ts'
import { type DeclaredIndex, EXPIRY } from '../format/catalog.ts'
import type { StoredField } from '../format/fields.ts'

/** An indexed field that is nested, multi-valued or case-insensitive. */
export interface IndexPath {
  /** The property path to the value, such as `['requester', 'mail']`. */
  readonly path: readonly string[]
  /**
   * Creates a multi-valued index. If the path contains an array, each distinct element is indexed
   * separately. Only one field of an index may set this option. Default false.
   */
  readonly each?: boolean
  /**
   * Makes the field case-insensitive by applying `toLowerCase()` to indexed and lookup values.
   * Default false.
   */
  readonly lowerCase?: boolean
}

export interface IndexDeclaration<Field extends string = string> {
  /**
   * The indexed fields, in sort order. A row is indexed only if every field is a string, number or
   * boolean, so rows with a missing or null field are excluded.
   */
  readonly on: readonly (Field | IndexPath)[]
  /** Enforces a unique constraint, checked at the end of each transaction. Default false. */
  readonly unique?: boolean
}

const RESERVED = ['get', 'list', 'put', 'delete', 'then', 'constructor']

export function checkIndex(name: string, index: IndexDeclaration): void {
  checkName('an index', name)
  if (RESERVED.includes(name)) throw new TypeError(`an index cannot have the name ${name}`)
  checkOptions(`the index ${name}`, index, ['on', 'unique'])
  const { on, unique = false } = index
  checkType(`${name}.unique`, unique, 'boolean')
  if (!Array.isArray(on) || on.length === 0)
    throw new TypeError(`${name}.on must be a non-empty array of field names`)
  for (const [at, field] of on.entries()) checkField(`${name}.on[${at}]`, field)
  if (on.filter((field: IndexPath) => field.each).length > 1)
    throw new TypeError(`${name}.on can have only one field with each: true`)
}

/** Returns a table's indexes, including its expiry index. */
export function toDeclaredIndexes(
  table: string,
  { indexes, expiresAt }: { readonly indexes: object; readonly expiresAt?: string },
): DeclaredIndex[] {
  const declared = Object.entries(indexes as Record<string, IndexDeclaration>).map(
    ([name, { on, unique = false }]) => ({ table, name, on: on.map(toStoredField), unique }),
  )
  if (expiresAt === undefined) return declared
  const on = [{ path: [expiresAt], time: true }] as const
  return [...declared, { table, name: EXPIRY, on, unique: false }]
}

function checkField(subject: string, field: string | IndexPath): void {
  if (typeof field === 'string') {
    if (!field.includes('.')) return
    const path = JSON.stringify(field.split('.'))
    throw new TypeError(`${subject} is ${field}: write a nested field as { path: ${path} }`)
  }
  if (typeof field !== 'object')
    throw new TypeError(`${subject} must be the name of a field, or an object with its path`)
  checkOptions(subject, field, ['path', 'each', 'lowerCase'])
  const { path, each = false, lowerCase = false } = field
  if (!Array.isArray(path) || path.length === 0)
    throw new TypeError(`${subject}.path must be a non-empty array of field names`)
  for (const [at, step] of path.entries()) checkType(`${subject}.path[${at}]`, step, 'string')
  checkType(`${subject}.each`, each, 'boolean')
  checkType(`${subject}.lowerCase`, lowerCase, 'boolean')
}

/**
 * Converts a field to its stored form. Uses a plain field name where possible, for compatibility
 * with storage format version 1.
 */
function toStoredField(field: string | IndexPath): StoredField {
  if (typeof field === 'string') return field
  const { path, each, lowerCase } = field
  if (path.length === 1 && !each && !lowerCase) return path[0] as string
  return { path, ...(each && { each }), ...(lowerCase && { lowerCase }) }
}
