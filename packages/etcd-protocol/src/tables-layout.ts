/**
 * The key layout under a database prefix. This is part of the storage format.
 *
 * A keyspace holds the keys of one table, index or queue list. Its name is the text between the
 * database prefix and the next `/`. Metadata keys start with a dot, which is not allowed at the
 * start of a keyspace name.
 *
 * @internal
 */
export class TablesLayout {
  /** Name of the lock that processes acquire when their transactions conflict repeatedly. */
  static readonly TURN_LOCK = 'turn'

  readonly prefix: string
  /** Key of the catalog, which lists the indexes that every writer must maintain. */
  readonly catalog: string
  /** Prefix for transaction results, stored by idempotency key. */
  readonly results: string
  /** Prefix for session keys, which hold each process's latest commit number. */
  readonly sessions: string
  readonly locks: string
  /**
   * Key prefix for reservations. A slow transaction reserves the data that it reads, to prevent
   * conflicting writes.
   */
  readonly reservations: string
  readonly deletionMarkers: string
  /** Prefix for the keys that record index backfill progress. */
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

  /** Lists every database prefix that the key could belong to, shortest first. */
  static listPrefixes(key: string): string[] {
    const prefixes: string[] = []
    for (let end = key.indexOf('/'); end >= 0; end = key.indexOf('/', end + 1))
      prefixes.push(key.slice(0, end + 1))
    return prefixes
  }

  /** Returns the database prefix of a catalog key, or undefined for any other key. */
  static parseCatalogKey(key: string): string | undefined {
    return key.endsWith('/.catalog') ? key.slice(0, -'.catalog'.length) : undefined
  }

  /** Returns the database prefix of a session key, or undefined for any other key. */
  static parseSessionKey(key: string): string | undefined {
    const match = /\/\.sessions\/[\da-f]+$/.exec(key)
    return match ? key.slice(0, match.index + 1) : undefined
  }

  /** Returns the name under which an index's entries are stored. */
  static indexName(table: string, index: string): string {
    return `${table}.${index}`
  }

  /**
   * Returns the key prefix for a table, index or queue. `name` is a table or queue name, or has the
   * form `table.index`, `queue.claims` or `queue.dead`.
   */
  space(name: string): string {
    return `${this.prefix}${name}/`
  }

  /**
   * Returns the keyspace (table, index or queue) that contains a key. The catalog key is treated as
   * a separate keyspace.
   */
  findSpace(key: string): string {
    const end = key.indexOf('/', this.prefix.length)
    return end < 0 ? key : key.slice(0, end + 1)
  }

  /**
   * Whether database metadata exists under this prefix. The result can be false for a real database
   * if the database is idle, has no indexes and has never deleted a row.
   */
  isMarked(hasPrefix: (prefix: string) => boolean): boolean {
    // Fast path: all metadata keys start with a dot, so one lookup is usually enough to show that
    // there is no metadata.
    return (
      hasPrefix(`${this.prefix}.`) &&
      [this.catalog, this.sessions, this.deletionMarkers].some(hasPrefix)
    )
  }

  /**
   * Returns the key suffix that may contain application data, such as row keys, indexed values, job
   * keys or group names.
   */
  findUserPart(key: string): string {
    const space = this.findSpace(key)
    const safe = [this.sessions, this.reservations, this.deletionMarkers, this.fillCursors]
    return safe.includes(space) ? '' : key.slice(space.length)
  }

  /**
   * Returns the marker key used to detect deletions from a table, index or queue. Every commit that
   * deletes an entry also updates or deletes the marker.
   */
  deletionMarker(key: string): string {
    return this.deletionMarkers + this.findSpace(key).slice(this.prefix.length, -1)
  }

  /** Returns the key that stores an index's backfill position. */
  fillCursor(index: string): string {
    return this.fillCursors + index
  }

  /**
   * Returns the marker key that is written once the expiry times of a table's rows have been
   * validated.
   */
  checkMarker(index: string): string {
    return `${this.fillCursor(index)}.checked`
  }

  /**
   * Returns the key that stores the checkpoint of a resumable table scan (`each`). The scan name
   * must already be encoded.
   */
  walk(name: string): string {
    return `${this.prefix}.walks/${name}`
  }
}

/**
 * Placeholder that replaces a `@coracle/tables` catalog during an in-place restore. Database
 * operations wait while the placeholder is present.
 *
 * @internal
 */
export const CLOSED_CATALOG = '{"format":"put-back"}'
