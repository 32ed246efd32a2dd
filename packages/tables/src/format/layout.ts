/**
 * The key layout under a database prefix. This is part of the storage format.
 *
 * A keyspace (`space`) holds one table, index or queue list, and is identified by the first path
 * segment after the prefix. System keys start with a dot, so they cannot collide with user names.
 */
export class Layout {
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

  constructor(prefix: string) {
    this.prefix = prefix
    this.catalog = `${prefix}.catalog`
    this.results = `${prefix}.results/`
    this.sessions = `${prefix}.sessions/`
    this.locks = `${prefix}.locks/`
    this.reservations = `${prefix}.reservations/`
    this.deletionMarkers = `${prefix}.deleted/`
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

  /**
   * Returns the keyspace's deletion marker. Every commit that deletes from the keyspace updates or
   * deletes this key.
   */
  deletionMarker(key: string): string {
    return this.deletionMarkers + this.findSpace(key).slice(this.prefix.length, -1)
  }

  /** Returns the key that stores an index's backfill position. */
  fillCursor(index: string): string {
    return `${this.prefix}.filled/${index}`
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

/** Name of the contention lock, which serialises conflicting processes. */
export const TURN_LOCK = 'turn'
