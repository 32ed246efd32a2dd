/** The catalog lists the indexes, so that code which does not declare one maintains it too. */
import { TablesError } from '../base/errors.ts'
import { isPlainObject, parseJson } from './json.ts'

export interface StoredIndex {
  readonly table: string
  readonly name: string
  readonly on: readonly string[]
  readonly unique: boolean
  /** Whether the rows that were there before the index are in it. */
  readonly ready: boolean
}

export type Catalog = readonly StoredIndex[]

/** The version of the whole layout. Every call reads it, so a later one shuts this code out. */
const FORMAT = 1

export function parseCatalog(key: string, text: string | undefined): Catalog {
  if (text === undefined) return []
  const stored = parseJson(key, text)
  if (isPlainObject(stored) && stored['format'] === FORMAT && Array.isArray(stored['indexes']))
    return stored['indexes'] as Catalog
  throw new TablesError(
    'INCOMPATIBLE',
    `${key} is not a catalog of format ${FORMAT}: upgrade @coracle/tables, or choose another prefix`,
  )
}

export function formatCatalog(indexes: Catalog): string {
  return JSON.stringify({ format: FORMAT, indexes })
}

/** As `table.index`. */
export function formatIndexName({ table, name }: Pick<StoredIndex, 'table' | 'name'>): string {
  return `${table}.${name}`
}

export function findIndex(catalog: Catalog, name: string): StoredIndex | undefined {
  return catalog.find((index) => formatIndexName(index) === name)
}
