/**
 * Discovers a database's tables and queues by scanning its keys.
 *
 * The catalog does not list them, because it stores only index definitions. A name is treated as a
 * queue if it has queue metadata (such as `mail.dead/`) or if its first value looks like a job.
 */
import type { TablesLayout } from '@coracle/etcd-protocol/internal'
import { toKeyText, toText } from '../format/bytes.ts'
import {
  type Catalog,
  EXPIRY,
  findIndex,
  findIndexesOf,
  formatCatalog,
  formatIndexName,
  parseCatalog,
  type StoredIndex,
} from '../format/catalog.ts'
import { formatField, type StoredField } from '../format/fields.ts'
import { isPlainObject } from '../format/json.ts'
import { decodeKey, prefixRange, successor } from '../format/keys.ts'
import { KEYS_AND_GROUPS, QueueLayout } from '../queues/jobs.ts'
import { countByState } from './jobs.ts'
import { type ByteRange, maybeParse, type Reader, toRest } from './reader.ts'

export interface Contents {
  readonly tables: readonly TableSummary[]
  readonly queues: readonly QueueSummary[]
  /** False if the listing was truncated. */
  readonly isComplete: boolean
  /** The reason the database cannot be edited safely, or null if it is editable. */
  readonly obstacle: string | null
}

interface TableSummary {
  readonly name: string
  /** Row count, including expired rows that have not been deleted yet. */
  readonly rows: number
  /** Number of components in the first row's key. */
  readonly keyParts: number
  readonly indexes: readonly IndexSummary[]
  /** The reason the table cannot be edited safely, or null if it is editable. */
  readonly obstacle: string | null
}

interface IndexSummary {
  readonly name: string
  readonly fields: readonly { name: string; isEach: boolean; isLowerCase: boolean }[]
  readonly isUnique: boolean
  readonly isExpiry: boolean
  readonly entries: number
  /** Number of rows backfilled so far, or null once the index is ready. */
  readonly filledRows: number | null
}

interface QueueSummary {
  readonly name: string
  /** Number of waiting jobs, including delayed jobs. */
  readonly waiting: number
  readonly running: number
  readonly dead: number
}

/**
 * Maps the name of each keyspace (such as a table or an index) to its first key and its number of
 * keys.
 */
type Spaces = ReadonlyMap<string, { readonly firstKey: string; readonly count: number }>

const MAX_SPACES = 500
const SPACE = /^([a-z][\w-]*(?:\.[\w-]+)?)\//i
const QUEUE_LIST = /\.(?:claims|dead|front|groups|keys|line)$/
const INDEX_OPTIONS = ['table', 'name', 'on', 'unique', 'ready']
const FIELD_OPTIONS = ['path', 'each', 'lowerCase', 'time']

/**
 * Whether the prefix contains database metadata. False negatives are possible: a database has no
 * metadata if it has no indexes, no row was ever deleted, and it has been idle for several minutes.
 */
export async function isDatabase(reader: Reader): Promise<boolean> {
  const { catalog, sessions, deletionMarkers } = reader.layout
  for (const keys of [catalog, prefixRange(sessions), prefixRange(deletionMarkers)])
    if ((await reader.peek(keys)).count > 0) return true
  return false
}

/**
 * Lists the database's tables and queues. Pass a name as `only` to get a single table or queue.
 * Rejects if the catalog cannot be parsed.
 */
export async function fetchContents(reader: Reader, only?: string): Promise<Contents> {
  const { prefix } = reader.layout
  const catalog = await fetchCatalog(reader)
  const { spaces, isComplete } = await fetchSpaces(
    reader,
    // Table and queue names begin with a letter, so scan from `A` to just after `z`.
    only === undefined
      ? { from: `${prefix}A`, to: `${prefix}{` }
      : { from: `${prefix}${only}.`, to: toEnd(reader.layout, only) },
  )
  const indexed = catalog.indexes
    .map(({ table }) => table)
    .filter((name) => name === (only ?? name))
  const names = new Set([...spaces.keys(), ...indexed].map((space) => space.replace(/\..*/, '')))
  const obstacle = (await isDatabase(reader))
    ? findUnknown(catalog)
    : explainUnmarked(reader.layout)
  const tables: TableSummary[] = []
  const queues: QueueSummary[] = []
  for (const name of [...names].sort()) {
    if (await isQueue(reader, catalog, spaces, name)) queues.push(summarizeQueue(spaces, name))
    else {
      const table = await summarizeTable(reader, catalog, spaces, name)
      tables.push({ ...table, obstacle: obstacle ?? table.obstacle })
    }
  }
  return { tables, queues, isComplete, obstacle }
}

function explainUnmarked({ prefix, catalog }: TablesLayout): string {
  const empty = formatCatalog({ indexes: [], features: [] })
  return `no database metadata was found at this prefix, so an edit could bypass the indexes of another database. An idle database without indexes may have no metadata. If your application passes exactly ${prefix} to database(), create the key ${catalog} with the value ${empty} to enable editing`
}

export async function fetchCatalog(reader: Reader): Promise<Catalog> {
  const { catalog } = reader.layout
  return parseCatalog(catalog, (await reader.get(catalog))?.text)
}

/**
 * Returns an error message if the catalog uses a feature that this release does not support, or
 * null otherwise.
 */
export function findUnknown({ features, indexes }: Catalog): string | null {
  const options = indexes.flatMap((index) => [
    ...listOthers(index, INDEX_OPTIONS),
    ...index.on.flatMap((on) => (typeof on === 'string' ? [] : listOthers(on, FIELD_OPTIONS))),
  ])
  const [unknown] = [...features.filter((each) => each !== KEYS_AND_GROUPS), ...options]
  if (unknown === undefined) return null
  return `the catalog uses "${unknown}", which only a later release can maintain`
}

/**
 * Lists the keyspaces and their key counts. Reads the first key of each keyspace, then skips to the
 * next keyspace.
 */
async function fetchSpaces(
  reader: Reader,
  fullRange: ByteRange,
): Promise<{ spaces: Spaces; isComplete: boolean }> {
  const { layout } = reader
  const spaces = new Map<string, { firstKey: string; count: number }>()
  let { key } = await reader.peek(fullRange)
  for (let step = 0; key !== undefined && step < MAX_SPACES; step++) {
    const firstKey = toKeyText(key)
    const name = SPACE.exec(firstKey.slice(layout.prefix.length))?.[1]
    const rest = name
      ? { ...fullRange, from: toEnd(layout, name) }
      : toRest(fullRange, { after: key })
    const [{ count }, next] = await Promise.all([
      reader.peek({ from: key, to: rest.from }),
      reader.peek(rest),
    ])
    if (name) spaces.set(name, { firstKey, count })
    key = next.key
  }
  return { spaces, isComplete: key === undefined }
}

async function isQueue(
  reader: Reader,
  catalog: Catalog,
  spaces: Spaces,
  name: string,
): Promise<boolean> {
  if (findIndexesOf(catalog, name).length > 0) return false
  if (listChildSpaces(spaces, name).some((space) => QUEUE_LIST.test(space))) return true
  const key = spaces.get(name)?.firstKey
  if (key === undefined || !new QueueLayout(reader.layout, name).parseJobKey(key)) return false
  const pair = await reader.get(key)
  const job = pair && maybeParse(toText(pair.value))
  return isPlainObject(job) && 'attempts' in job && 'payload' in job && 'id' in job
}

function summarizeQueue(spaces: Spaces, name: string): QueueSummary {
  const count = (space: string): number => spaces.get(space)?.count ?? 0
  return { name, ...countByState(count(name), count(`${name}.claims`), count(`${name}.dead`)) }
}

async function summarizeTable(
  reader: Reader,
  catalog: Catalog,
  spaces: Spaces,
  name: string,
): Promise<TableSummary> {
  const { firstKey = '', count = 0 } = spaces.get(name) ?? {}
  const key = decodeKey(firstKey.slice(reader.layout.space(name).length))
  const indexes = findIndexesOf(catalog, name).map(async (index) => ({
    name: index.name,
    fields: index.on.map(summarizeField),
    isUnique: index.unique,
    isExpiry: index.name === EXPIRY,
    entries: spaces.get(formatIndexName(index))?.count ?? 0,
    filledRows: index.ready ? null : await countFilled(reader, index),
  }))
  const unlisted = listChildSpaces(spaces, name).find((space) => !findIndex(catalog, space))
  return {
    name,
    rows: count,
    keyParts: [key].flat().length,
    indexes: await Promise.all(indexes),
    obstacle: unlisted
      ? `the index ${unlisted} has entries, but is not defined in the catalog`
      : null,
  }
}

function summarizeField(field: StoredField): IndexSummary['fields'][number] {
  const { each = false, lowerCase = false } = typeof field === 'string' ? {} : field
  return { name: formatField(field), isEach: each, isLowerCase: lowerCase }
}

async function countFilled(reader: Reader, index: StoredIndex): Promise<number> {
  const { layout } = reader
  const last = await reader.get(layout.fillCursor(formatIndexName(index)))
  if (last === undefined) return 0
  return reader.count({ from: layout.space(index.table), to: successor(layout.prefix + last.text) })
}

/** Lists the keyspaces that belong to a table or queue, such as `users.byMail` or `mail.dead`. */
function listChildSpaces(spaces: Spaces, name: string): string[] {
  return [...spaces.keys()].filter((space) => space.startsWith(`${name}.`))
}

/**
 * Returns the exclusive end of a keyspace's key range. For `users/`, this is `users0`, because `0`
 * follows `/` in ASCII.
 */
function toEnd({ prefix }: TablesLayout, space: string): string {
  return `${prefix}${space}0`
}

function listOthers(options: object, known: readonly string[]): string[] {
  return Object.keys(options).filter((name) => !known.includes(name))
}
