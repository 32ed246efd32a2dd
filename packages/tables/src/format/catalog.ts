/**
 * The catalog lists the indexes, so that code which does not declare one maintains it too.
 *
 * It also has the version of the whole layout, which every call reads, so that a later one shuts earlier code
 * out. The version follows from the contents. It is 1, which release 0.3 reads, unless the database has
 * something that release 0.3 would damage.
 */
import { CLOSED_CATALOG, TablesLayout } from '@coracle/etcd-protocol'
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
  /** Whether the rows that were there before the index are in it. */
  readonly ready: boolean
}

export interface Catalog {
  readonly indexes: readonly StoredIndex[]
  /** The names of what else is in use that format 1 does not have. */
  readonly features: readonly string[]
}

/** The rows of a table expire if it has an index of this name, which is on their times. No user's begins so. */
export const EXPIRY = '_expiry'

const LATEST_FORMAT = 2

export function parseCatalog(key: string, text: string | undefined): Catalog {
  if (text === undefined) return { indexes: [], features: [] }
  if (text === CLOSED_CATALOG) throw busy('a put-back from a backup is changing the database')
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

/** As `table.index`. */
export function formatIndexName({ table, name }: Pick<StoredIndex, 'table' | 'name'>): string {
  return TablesLayout.indexName(table, name)
}

export function findIndex({ indexes }: Catalog, name: string): StoredIndex | undefined {
  return indexes.find((index) => formatIndexName(index) === name)
}

export function findIndexesOf({ indexes }: Catalog, table: string): StoredIndex[] {
  return indexes.filter((index) => index.table === table)
}

/** The field that says when a row of the table expires; undefined if none does. */
export function findExpiryField(
  indexes: readonly DeclaredIndex[],
  table: string,
): string | undefined {
  const field = indexes.find((index) => index.name === EXPIRY && index.table === table)?.on[0]
  return field && formatField(field)
}

export function withIndexes(catalog: Catalog, added: readonly StoredIndex[]): Catalog {
  return { ...catalog, indexes: [...catalog.indexes, ...added] }
}

export function withoutIndex(catalog: Catalog, name: string): Catalog {
  return { ...catalog, indexes: catalog.indexes.filter((index) => formatIndexName(index) !== name) }
}
