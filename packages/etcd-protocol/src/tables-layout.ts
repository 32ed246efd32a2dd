/**
 * Builds and parses the keys of a `@coracle/tables` database. The layout is part of the storage
 * format.
 *
 * Each table, index and queue has its own key prefix, called a keyspace. For example, the database
 * `shop/` stores the table `users` under `shop/users/`. Metadata keys start with a dot, as in
 * `shop/.catalog`. Keyspace names cannot start with a dot.
 */
export class TablesLayout {
  /** Name of the lock used to run transactions one at a time after repeated conflicts. */
  static readonly TURN_LOCK = 'turn'

  readonly prefix: string
  /** Key of the catalog, which lists the indexes that every writer must maintain. */
  readonly catalog: string
  /** Prefix for transaction results, stored by idempotency key. */
  readonly results: string
  /**
   * Prefix for session keys. Each client process stores the sequence number of its latest commit in
   * its session key.
   */
  readonly sessions: string
  readonly locks: string
  /** Prefix for the keys in which processes publish their wall-clock time. */
  readonly clocks: string
  /**
   * Prefix for reservation keys. A slow transaction reserves the data that it reads, so that other
   * transactions do not modify the data before it commits.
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
    this.clocks = `${prefix}.clocks/`
    this.reservations = `${prefix}.reservations/`
    this.deletionMarkers = `${prefix}.deleted/`
    this.fillCursors = `${prefix}.filled/`
  }

  /**
   * Lists the prefixes of all databases that could contain the key, shortest first. For example,
   * `a/b/c` returns `a/` and `a/b/`.
   */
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

  /** Returns the database prefix of an idempotency result's key, or undefined for any other key. */
  static parseResultKey(key: string): string | undefined {
    const end = key.indexOf('/.results/')
    return end < 0 ? undefined : key.slice(0, end + 1)
  }

  /** Returns the qualified name of an index, such as `users.byEmail`. */
  static indexName(table: string, index: string): string {
    return `${table}.${index}`
  }

  /**
   * Returns the key prefix for a table, index or queue. Example names: `users`, `users.byEmail`,
   * `jobs.claims` and `jobs.dead`.
   */
  space(name: string): string {
    return `${this.prefix}${name}/`
  }

  /**
   * Returns the prefix of the table, index or queue that contains a key. For example,
   * `shop/users/1` returns `shop/users/`. The catalog key is returned unchanged.
   */
  findSpace(key: string): string {
    const end = key.indexOf('/', this.prefix.length)
    return end < 0 ? key : key.slice(0, end + 1)
  }

  /**
   * Detects a database at this prefix by looking for its metadata keys. False negatives are
   * possible: an idle database has no metadata if it has no indexes and no row was ever deleted.
   */
  isMarked(hasPrefix: (prefix: string) => boolean): boolean {
    // All metadata keys start with a dot. Check for the dot first, to avoid three lookups when
    // there is no metadata.
    return (
      hasPrefix(`${this.prefix}.`) &&
      [this.catalog, this.sessions, this.deletionMarkers].some(hasPrefix)
    )
  }

  /**
   * Returns the part of a key that may contain application data, such as a primary key or an
   * indexed value. For example, `shop/users/ada` returns `ada`.
   */
  findUserPart(key: string): string {
    const space = this.findSpace(key)
    const safe = [this.sessions, this.reservations, this.deletionMarkers, this.fillCursors]
    return safe.includes(space) ? '' : key.slice(space.length)
  }

  /**
   * Returns the deletion marker for the table, index or queue that contains `key`. The marker is a
   * key that changes whenever an entry is deleted. Transactions check it to detect concurrent
   * deletions.
   */
  deletionMarker(key: string): string {
    return this.deletionMarkers + this.findSpace(key).slice(this.prefix.length, -1)
  }

  /** Returns the key that stores an index's backfill position. */
  fillCursor(index: string): string {
    return this.fillCursors + index
  }

  /**
   * Returns the key that marks a table's expiry index as validated. If the key exists, the rows do
   * not need to be scanned for invalid expiry times again.
   */
  checkMarker(index: string): string {
    return `${this.fillCursor(index)}.checked`
  }

  /**
   * Returns the key in which a resumable table scan stores its checkpoint. The caller must encode
   * `name` for use in a key.
   */
  walk(name: string): string {
    return `${this.prefix}.walks/${name}`
  }
}

/**
 * An in-place restore locks a `@coracle/tables` database by replacing its catalog with this value.
 * Database operations wait until the real catalog is restored.
 */
export const CLOSED_CATALOG = '{"format":"put-back"}'
