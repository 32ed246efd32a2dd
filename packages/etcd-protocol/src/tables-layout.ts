/**
 * The key layout under a database prefix. This is part of the storage format.
 *
 * A space is the keys of one table, index or list of a queue: all that share the text up to the first
 * `/` after the prefix. What belongs to the database itself begins with a dot, which no name does.
 *
 * @internal
 */
export class TablesLayout {
  /** Name of the contention lock, which serialises conflicting processes. */
  static readonly TURN_LOCK = 'turn'

  readonly prefix: string
  /** Key of the catalog, which lists the indexes that every writer must maintain. */
  readonly catalog: string
  /** Prefix for transaction results, stored by idempotency key. */
  readonly results: string
  /** Prefix for session keys, which hold each process's latest commit number. */
  readonly sessions: string
  readonly locks: string
  /** Prefix for the read-set reservations of slow transactions. */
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

  /** Returns the key prefix for a table, a queue, `table.index`, `queue.claims` or `queue.dead`. */
  space(name: string): string {
    return `${this.prefix}${name}/`
  }

  /** Returns the keyspace that contains a key. The catalog is its own keyspace. */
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

  /**
   * Returns the keyspace's deletion marker. Every commit that deletes from the keyspace updates or
   * deletes this key.
   */
  deletionMarker(key: string): string {
    return this.deletionMarkers + this.findSpace(key).slice(this.prefix.length, -1)
  }

  /** Returns the key that stores an index's backfill position. */
  fillCursor(index: string): string {
    return this.fillCursors + index
  }

  /** Returns the key that marks a table's expiry times as validated. */
  checkMarker(index: string): string {
    return `${this.fillCursor(index)}.checked`
  }

  /** Returns the checkpoint key for a named `each` scan. The name must already be encoded. */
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
