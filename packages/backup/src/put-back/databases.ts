/**
 * In-place restore support for `@coracle/tables`. Under a database's prefix, `.catalog` lists the
 * indexes, `TABLE/` holds rows and `TABLE.INDEX/` holds index entries. Keys in this module are
 * Latin-1 strings.
 */
import { CLOSED_CATALOG, TablesLayout } from '@coracle/etcd-protocol'
import { BackupError } from '../base/error.ts'

interface Catalog {
  readonly format: unknown
  readonly indexes?: readonly { readonly table: string; readonly name: string }[]
  readonly features?: readonly string[]
}

/** Lists the database prefixes that could contain a key or prefix, shortest first. */
export function listOuterDatabases(key: string): readonly string[] {
  return TablesLayout.listPrefixes(key.slice(0, -1))
}

/** Returns the database prefix if the key is a catalog or session key, otherwise null. */
export function findDatabase(key: string, value: Uint8Array | undefined): string | null {
  if (value === undefined) return null
  const database = TablesLayout.parseCatalogKey(key)
  if (database !== undefined) return parse(value) && database
  // A database may have no catalog, but every client that writes to it creates a session key.
  return TablesLayout.parseSessionKey(key) ?? null
}

export function isClosed(catalog: Uint8Array | undefined): boolean {
  return catalog !== undefined && Buffer.from(catalog).toString() === CLOSED_CATALOG
}

/**
 * Throws `PART_OF_DATABASE` if another restore had locked the database at the time of the backup.
 * Restoring that state would lock the database permanently.
 */
export function checkOpen(key: string, value: Uint8Array): void {
  const database = TablesLayout.parseCatalogKey(key)
  if (database !== undefined && isClosed(value))
    throw new BackupError(
      'PART_OF_DATABASE',
      `another put-back of the database ${toText(database)} was in progress at that restore point, so nothing was changed: choose an earlier or later point`,
    )
}

/** Throws `PART_OF_DATABASE` if restoring only this prefix could make the database inconsistent. */
export function checkPart(prefix: string, key: string, value: Uint8Array | undefined): void {
  const database = findDatabase(key, value)
  if (database === null) return
  const { indexes, features = [] } = parse(value as Uint8Array) as Catalog
  // Jobs with a key or a group store state outside their queue's prefix. The catalog does not
  // record which queues have such jobs.
  const known = features.length === 0 ? indexes : undefined
  const layout = new TablesLayout('')
  const spaces = known?.flatMap(({ table, name }) => [
    layout.space(table),
    layout.space(TablesLayout.indexName(table, name)),
  ])
  const part = toText(prefix.slice(database.length))
  // The index list is unavailable if the catalog is locked by a restore or has a newer format. In
  // that case, assume that every prefix affects an index.
  const isConcerned = [layout.catalog, layout.fillCursors, ...(spaces ?? [''])].some(
    (space) => space.startsWith(part) || part.startsWith(space),
  )
  if (!isConcerned) return
  const whole = toText(database)
  throw new BackupError(
    'PART_OF_DATABASE',
    `restoring only this part of the database ${whole} would make its indexes or queues inconsistent, so nothing was changed: put back the prefix ${whole}`,
  )
}

/** Decodes a Latin-1 key as UTF-8 for display. */
export function toText(key: string): string {
  return Buffer.from(key, 'latin1').toString()
}

function parse(value: Uint8Array): Catalog | null {
  try {
    const catalog = JSON.parse(Buffer.from(value).toString()) as Catalog
    if (catalog.format === undefined) return null
    return Array.isArray(catalog.indexes) ? catalog : { format: catalog.format }
  } catch {
    return null
  }
}
