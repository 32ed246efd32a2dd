/**
 * What a put-back must know of `@coracle/tables`. A database with indexes lists them in the key `.catalog`
 * under its prefix. The rows of a table are under `TABLE/`, and an index is under `TABLE.INDEX/`. All keys
 * here have one character for each byte.
 */
import { CLOSED_CATALOG, TablesLayout } from '@coracle/etcd-protocol'
import { BackupError } from '../base/error.ts'

interface Catalog {
  readonly format: unknown
  readonly indexes?: readonly { readonly table: string; readonly name: string }[]
  readonly features?: readonly string[]
}

/** The prefixes of all databases that a key or a prefix may be a part of. The longest is the last. */
export function listOuterDatabases(key: string): readonly string[] {
  return TablesLayout.listPrefixes(key.slice(0, -1))
}

/** The prefix of the database, if this pair is its catalog or one of its sessions. */
export function findDatabase(key: string, value: Uint8Array | undefined): string | null {
  if (value === undefined) return null
  const database = TablesLayout.parseCatalogKey(key)
  if (database !== undefined) return parse(value) && database
  // A process that commits has such a key. By that, a database without a catalog is known.
  return TablesLayout.parseSessionKey(key) ?? null
}

export function isClosed(catalog: Uint8Array | undefined): boolean {
  return catalog !== undefined && Buffer.from(catalog).toString() === CLOSED_CATALOG
}

/** Throws `PART_OF_DATABASE` if this pair of a backup is a closed catalog, which nobody would open again. */
export function checkOpen(key: string, value: Uint8Array): void {
  const database = TablesLayout.parseCatalogKey(key)
  if (database !== undefined && isClosed(value))
    throw new BackupError(
      'PART_OF_DATABASE',
      `at that moment, another put-back had changed a part of the database ${toText(database)}, and nothing was changed now: choose a moment before or after it`,
    )
}

/** Throws `PART_OF_DATABASE` if the prefix has keys that must agree with others of the database. */
export function checkPart(prefix: string, key: string, value: Uint8Array | undefined): void {
  const database = findDatabase(key, value)
  if (database === null) return
  const { indexes, features = [] } = parse(value as Uint8Array) as Catalog
  // Jobs with keys or groups rely on keys beside their queue, and the catalog does not say which has them.
  const known = features.length === 0 ? indexes : undefined
  const layout = new TablesLayout('')
  const spaces = known?.flatMap(({ table, name }) => [
    layout.space(table),
    layout.space(TablesLayout.indexName(table, name)),
  ])
  const part = toText(prefix.slice(database.length))
  // A catalog that is closed, or of a later format, may have any index.
  const isConcerned = [layout.catalog, layout.fillCursors, ...(spaces ?? [''])].some(
    (space) => space.startsWith(part) || part.startsWith(space),
  )
  if (!isConcerned) return
  const whole = toText(database)
  throw new BackupError(
    'PART_OF_DATABASE',
    `this part of the database ${whole} would no longer fit its indexes or queues, and nothing was changed: put back the prefix ${whole}`,
  )
}

/** For people. */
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
