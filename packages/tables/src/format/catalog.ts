/**
 * The catalog is the key that stores the database's index definitions. Every process reads it and
 * updates all indexes, including those that its own code does not declare.
 *
 * The catalog also stores the format version. Every call checks the version and fails if it is
 * unsupported. The version stays at 1 until the database uses a feature that is incompatible with
 * release 0.3.
 */
import { CLOSED_CATALOG, TablesLayout } from '@coracle/etcd-protocol/internal'
import { busy, TablesError } from '../base/errors.ts'
import { formatField, type StoredField } from './fields.ts'
import { isPlainObject, parseJson } from './json.ts'

export interface DeclaredIndex {
  readonly table: string
  readonly name: string
  readonly on: readonly StoredField[]
  readonly unique: boolean
}

export interface StoredIndex extends DeclaredIndex {
  /** Whether the backfill is complete. */
  readonly ready: boolean
}

export interface Expiry {
  /** The field that holds a row's expiry time. */
  readonly field: string
  /**
   * Whether the expiry index is ready. Until then, a row with a sentinel time such as 0 may predate
   * the `expiresAt` option, so it does not expire.
   */
  readonly isReady: boolean
}

export interface Catalog {
  readonly indexes: readonly StoredIndex[]
  /** Feature flags that require storage format version 2, excluding index features. */
  readonly features: readonly string[]
}

/**
 * Name of the internal index that enables row expiry. User index names cannot start with an
 * underscore.
 */
export const EXPIRY = '_expiry'

const LATEST_FORMAT = 2

export function parseCatalog(key: string, text: string | undefined): Catalog {
  if (text === undefined) return { indexes: [], features: [] }
  if (text === CLOSED_CATALOG) throw busy('an in-place restore (put-back) is in progress')
  const stored = parseJson(key, text)
  const { format, indexes, features = [] } = isPlainObject(stored) ? stored : {}
  const isKnown = format === 1 || format === LATEST_FORMAT
  if (isKnown && Array.isArray(indexes) && Array.isArray(features)) return { indexes, features }
  throw new TablesError(
    'INCOMPATIBLE',
    `${key} is not a catalog of format 1 or ${LATEST_FORMAT}: upgrade @coracle/tables, or choose another prefix`,
  )
}

export function formatCatalog({ indexes, features }: Catalog): string {
  const hasPlainFields = indexes.every(({ on }) => on.every((field) => typeof field === 'string'))
  return JSON.stringify(
    hasPlainFields && features.length === 0
      ? { format: 1, indexes }
      : { format: LATEST_FORMAT, indexes, features },
  )
}

/** Returns the qualified name, `table.index`. */
export function formatIndexName({ table, name }: Pick<StoredIndex, 'table' | 'name'>): string {
  return TablesLayout.indexName(table, name)
}

export function findIndex({ indexes }: Catalog, name: string): StoredIndex | undefined {
  return indexes.find((index) => formatIndexName(index) === name)
}

export function findIndexesOf({ indexes }: Catalog, table: string): StoredIndex[] {
  return indexes.filter((index) => index.table === table)
}

/** Returns the table's expiry settings, or undefined if its rows do not expire. */
export function findExpiry(
  indexes: readonly (DeclaredIndex & { readonly ready?: boolean })[],
  table: string,
): Expiry | undefined {
  const index = indexes.find((each) => each.name === EXPIRY && each.table === table)
  const field = index?.on[0]
  return field ? { field: formatField(field), isReady: index.ready === true } : undefined
}

export function withIndexes(catalog: Catalog, added: readonly StoredIndex[]): Catalog {
  return { ...catalog, indexes: [...catalog.indexes, ...added] }
}

export function withoutIndex(catalog: Catalog, name: string): Catalog {
  return { ...catalog, indexes: catalog.indexes.filter((index) => formatIndexName(index) !== name) }
}
