/** Checks the indexes that a table declares, and turns them into what the catalog stores. */
import { checkName, checkOptions, checkType } from '../base/checks.ts'
import { type DeclaredIndex, EXPIRY } from '../format/catalog.ts'
import type { StoredField } from '../format/fields.ts'

/** A field of an index that is nested, or whose value is not taken as it is. */
export interface IndexPath {
  /** The names that lead from the row to the value, such as `['requester', 'mail']`. */
  readonly path: readonly string[]
  /**
   * Takes each item of the arrays along the path, so that the row is in the index once for each distinct
   * value. Only one field of an index can have this. Default false.
   */
  readonly each?: boolean
  /** Compares strings after `toLowerCase()`, both those of rows and those that are looked for. Default false. */
  readonly lowerCase?: boolean
}

export interface IndexDeclaration<Field extends string = string> {
  /**
   * The fields by which rows are found and sorted. A row is in the index if each of them is a string, a
   * number or a boolean; one with a missing or null field is not.
   */
  readonly on: readonly (Field | IndexPath)[]
  /** Refuses a transaction that leaves two rows with the same values. Default false. */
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
    throw new TypeError(`${name}.on must be an array of one or more names of fields`)
  for (const [at, field] of on.entries()) checkField(`${name}.on[${at}]`, field)
  if (on.filter((field: IndexPath) => field.each).length > 1)
    throw new TypeError(`${name}.on can have each in only one field`)
}

/** The indexes of a table, with the one by which its rows expire. */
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
    throw new TypeError(`${subject}.path must be an array of one or more names of fields`)
  for (const [at, step] of path.entries()) checkType(`${subject}.path[${at}]`, step, 'string')
  checkType(`${subject}.each`, each, 'boolean')
  checkType(`${subject}.lowerCase`, lowerCase, 'boolean')
}

/** Fields that mean the same are stored the same, and as format 1 has them if it can. */
function toStoredField(field: string | IndexPath): StoredField {
  if (typeof field === 'string') return field
  const { path, each, lowerCase } = field
  if (path.length === 1 && !each && !lowerCase) return path[0] as string
  return { path, ...(each && { each }), ...(lowerCase && { lowerCase }) }
}
