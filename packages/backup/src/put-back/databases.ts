/**
 * What a put-back must know of `@coracle/tables`. A database with indexes lists them in the key `.catalog`
 * under its prefix. The rows of a table are under `TABLE/`, and an index is under `TABLE.INDEX/`. All keys
 * here have one character for each byte.
 */
import { BackupError } from '../base/error.ts'

const CATALOG = '.catalog'
/** How far new indexes are filled. */
const FILL_CURSORS = '.filled/'

/** Every call of a database reads its catalog, and fails while it has this value. */
export const CLOSED_CATALOG = '{"format":"put-back"}'

interface Catalog {
  readonly format: unknown
  readonly indexes?: readonly { readonly table: string; readonly name: string }[]
}

/** The keys of the catalogs of all databases that the prefix may be a part of. */
export function listOuterCatalogs(prefix: string): readonly string[] {
  return Array.from(
    prefix.slice(0, -1).matchAll(/\//g),
    ({ index }) => prefix.slice(0, index + 1) + CATALOG,
  )
}

/** The prefix of the database, if this pair is its catalog. */
export function findDatabase(key: string, value: Uint8Array | undefined): string | null {
  const isCatalog = key.endsWith(`/${CATALOG}`) && value !== undefined && parse(value) !== null
  return isCatalog ? key.slice(0, -CATALOG.length) : null
}

/** Throws `PART_OF_DATABASE` if the prefix has rows of a table with an index, an index, or the catalog. */
export function checkPart(prefix: string, key: string, value: Uint8Array | undefined): void {
  const database = findDatabase(key, value)
  if (database === null) return
  const { indexes } = parse(value as Uint8Array) as Catalog
  const spaces = indexes?.flatMap(({ table, name }) => [`${table}/`, `${table}.${name}/`])
  const part = Buffer.from(prefix.slice(database.length), 'latin1').toString()
  // A catalog that is closed, or of a later format, may have any index.
  const isConcerned = [CATALOG, FILL_CURSORS, ...(spaces ?? [''])].some(
    (space) => space.startsWith(part) || part.startsWith(space),
  )
  if (!isConcerned) return
  const whole = Buffer.from(database, 'latin1').toString()
  throw new BackupError(
    'PART_OF_DATABASE',
    `this part of the database ${whole} would no longer fit its indexes, and nothing was changed: put back the prefix ${whole}`,
  )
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
