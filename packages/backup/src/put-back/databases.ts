/**
 * In-place restore support for `@coracle/tables`. Under a database's prefix, `.catalog` lists the
 * indexes, `TABLE/` holds rows and `TABLE.INDEX/` holds index entries. Keys in this module are
 * Latin-1 strings.
 */
import { TablesLayout } from '@coracle/etcd-protocol/internal'
import { BackupError } from '../base/error.ts'
import { isLocked } from '../restore/locked-databases.ts'

interface Catalog {
  readonly format: unknown
  readonly indexes?: readonly { readonly table: string; readonly name: string }[]
  readonly features?: readonly string[]
}

/**
 * Lists the prefixes of all databases that could contain the key, shortest first. For example,
 * `a/b/c` returns `a/` and `a/b/`.
 */
export function listOuterDatabases(key: string): readonly string[] {
  return TablesLayout.listPrefixes(key.slice(0, -1))
}

/**
 * Detects a database from one of its metadata keys. For example, `shop/.catalog` returns `shop/`.
 * Returns null unless the key is a catalog or session key.
 */
export function findDatabase(key: string, value: Uint8Array | undefined): string | null {
  if (value === undefined) return null
  const database = TablesLayout.parseCatalogKey(key)
  if (database !== undefined) return parse(value) && database
  // Check for a session key too, because some databases have no catalog. Every client that writes
  // to a database creates a session key.
  return TablesLayout.parseSessionKey(key) ?? null
}

/**
 * Throws `PART_OF_DATABASE` if the backup was taken while the database was locked for another
 * restore. Restoring that backup would also restore the lock, and nothing would release it.
 */
export function checkUnlocked(key: string, value: Uint8Array): void {
  const database = TablesLayout.parseCatalogKey(key)
  if (database !== undefined && isLocked(value))
    throw new BackupError(
      'PART_OF_DATABASE',
      `another in-place restore of the database ${toText(database)} was in progress at that restore point, so nothing was changed: choose an earlier or later point`,
    )
}

/** Throws `PART_OF_DATABASE` if restoring only this prefix could make the database inconsistent. */
export function checkPartialRestore(
  prefix: string,
  key: string,
  value: Uint8Array | undefined,
): void {
  const database = findDatabase(key, value)
  if (database === null) return
  const { indexes, features = [] } = parse(value as Uint8Array) as Catalog
  // Disallow partial restores if the database uses job keys or job groups. These features store
  // data outside the queue's prefix, and the catalog does not say which queues use them.
  const known = features.length === 0 ? indexes : undefined
  const layout = new TablesLayout('')
  const spaces = known?.flatMap(({ table, name }) => [
    layout.space(table),
    layout.space(TablesLayout.indexName(table, name)),
  ])
  const part = toText(prefix.slice(database.length))
  // Check whether the prefix overlaps an index, an indexed table or index metadata. If the indexes
  // are unknown (the catalog is locked or has a newer format), assume that it does.
  const isConcerned = [layout.catalog, layout.fillCursors, ...(spaces ?? [''])].some(
    (space) => space.startsWith(part) || part.startsWith(space),
  )
  if (!isConcerned) return
  const databaseName = toText(database)
  throw new BackupError(
    'PART_OF_DATABASE',
    `restoring only this part of the database ${databaseName} would make its indexes or queues inconsistent, so nothing was changed: restore the entire prefix ${databaseName}`,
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
