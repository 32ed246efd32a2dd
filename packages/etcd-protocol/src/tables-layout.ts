/**
 * Where everything is under the prefix of a database. This is a stored format.
 *
 * A space is the keys of one table, index or list of a queue: all that share the text up to the first
 * `/` after the prefix. What belongs to the database itself begins with a dot, which no name does.
 *
 * @internal
 */
export class TablesLayout {
  /** The lock through which processes with conflicts take turns. */
  static readonly TURN_LOCK = 'turn'

  readonly prefix: string
  /** The indexes that every writer must maintain. */
  readonly catalog: string
  /** The results of transactions, by idempotency key. */
  readonly results: string
  /** The number of the latest commit of each process. */
  readonly sessions: string
  readonly locks: string
  /** What slow transactions have read, and ask other processes not to write. */
  readonly reservations: string
  readonly deletionMarkers: string
  /** How far new indexes are filled. */
  readonly fillCursors: string

  constructor(prefix: string) {
    this.prefix = prefix
    this.catalog = `${prefix}.catalog`
    this.results = `${prefix}.results/`
    this.sessions = `${prefix}.sessions/`
    this.locks = `${prefix}.locks/`
    this.reservations = `${prefix}.reservations/`
    this.deletionMarkers = `${prefix}.deleted/`
    this.fillCursors = `${prefix}.filled/`
  }

  /** The prefixes of all databases that could contain the key, shortest first. */
  static listPrefixes(key: string): string[] {
    const prefixes: string[] = []
    for (let end = key.indexOf('/'); end >= 0; end = key.indexOf('/', end + 1))
      prefixes.push(key.slice(0, end + 1))
    return prefixes
  }

  /** The database prefix, if the key is that of a catalog. */
  static parseCatalogKey(key: string): string | undefined {
    return key.endsWith('/.catalog') ? key.slice(0, -'.catalog'.length) : undefined
  }

  /** The database prefix, if the key is that of a session. */
  static parseSessionKey(key: string): string | undefined {
    const match = /\/\.sessions\/[\da-f]+$/.exec(key)
    return match ? key.slice(0, match.index + 1) : undefined
  }

  /** The name of the space of an index. */
  static indexName(table: string, index: string): string {
    return `${table}.${index}`
  }

  /** The name is that of a table or queue, `table.index`, `queue.claims` or `queue.dead`. */
  space(name: string): string {
    return `${this.prefix}${name}/`
  }

  /** The space of a key. The catalog is a space of its own. */
  findSpace(key: string): string {
    const end = key.indexOf('/', this.prefix.length)
    return end < 0 ? key : key.slice(0, end + 1)
  }

  /** Whether a database exists here. One without indexes or deletions has no marker while it is idle. */
  isMarked(hasPrefix: (prefix: string) => boolean): boolean {
    // The first lookup rules out most prefixes.
    return (
      hasPrefix(`${this.prefix}.`) &&
      [this.catalog, this.sessions, this.deletionMarkers].some(hasPrefix)
    )
  }

  /** The end of the key that may contain application data: row keys, indexed fields, job keys or groups. */
  findUserPart(key: string): string {
    const space = this.findSpace(key)
    const safe = [this.sessions, this.reservations, this.deletionMarkers, this.fillCursors]
    return safe.includes(space) ? '' : key.slice(space.length)
  }

  /** Every commit that deletes from the space of this key also rewrites the marker, or deletes it. */
  deletionMarker(key: string): string {
    return this.deletionMarkers + this.findSpace(key).slice(this.prefix.length, -1)
  }

  /** The key of the last row that was put into an index that is being filled. */
  fillCursor(index: string): string {
    return this.fillCursors + index
  }

  /** Exists once all rows under an expiry index were checked for invalid times. */
  checkMarker(index: string): string {
    return `${this.fillCursor(index)}.checked`
  }

  /** How far a named call of `each` has come. The name is encoded as a key. */
  walk(name: string): string {
    return `${this.prefix}.walks/${name}`
  }
}

/**
 * What a put-back writes in place of the catalog of a database of `@coracle/tables`, whose calls then wait.
 *
 * @internal
 */
export const CLOSED_CATALOG = '{"format":"put-back"}'
