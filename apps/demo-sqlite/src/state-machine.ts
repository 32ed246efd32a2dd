/**
 * A Raft state machine on a SQLite file. On Node 22.16 and later, the same classes are in `node:sqlite`.
 */
import { randomUUID } from 'node:crypto'
import { createReadStream, mkdirSync, realpathSync, renameSync, rmSync } from 'node:fs'
import { open, rm, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { Command, StateMachine } from '@coracle/raft-core'
import { backup, DatabaseSync, type DatabaseSyncInstance as Database } from '@photostructure/sqlite'

export type Result<Value> = { readonly value: Value } | { readonly error: string }

/** The application's part. It is created again whenever the database is reopened. */
export interface Executor<Value> {
  /**
   * Runs a command inside a transaction. Must be deterministic. An `InvalidCommandError` or an SQL
   * error rolls the command back and becomes its result. Any other exception stops the member, so
   * throw an `UnknownCommandError` for a command that a later release may know.
   */
  execute(command: Uint8Array): Value
}

/** Rejects a command for a reason that is the same on every member. */
export class InvalidCommandError extends Error {}

/**
 * A connection caches statistics and the settings of virtual tables, which affect results. The pragma
 * discards them, so that each command runs as it does on a member that has just restarted.
 */
export const BEGIN_COMMAND = 'PRAGMA writable_schema = RESET; BEGIN'

/**
 * SQLite's ERROR, ABORT, LOCKED, TOOBIG, CONSTRAINT, MISMATCH, AUTH and RANGE. Other codes report a
 * local failure, such as a full disk, which other members may not have.
 */
const SQL_ERROR_CODES = [1, 4, 6, 18, 19, 20, 23, 25]
/** A client can cause this one on every member, by misusing a full-text index. */
const CORRUPT_VTAB = 267

export class SqliteStateMachine<
  Value,
  App extends Executor<Value> = Executor<Value>,
> implements StateMachine<Result<Value>> {
  readonly path: string
  readonly #temporary: string
  readonly #connect: (db: Database) => App
  #db: Database
  /** Null if the next command must reload the schema. */
  #isSchemaCurrent: (() => boolean) | null = null
  app: App

  constructor(path: string, connect: (db: Database) => App) {
    this.#db = openDatabase(path)
    // A restore renames a file over this path, which must not replace a symbolic link.
    this.path = realpathSync(path)
    this.#connect = connect
    this.#temporary = `${this.path}-snapshots`
    rmSync(this.#temporary, { recursive: true, force: true })
    mkdirSync(this.#temporary, { recursive: true })
    this.app = connect(this.#db)
  }

  get durableIndex(): number {
    return Number(this.#db.prepare('SELECT applied FROM _raft').get().applied)
  }

  get syncPoint(): string | null {
    return this.#db.prepare('SELECT sync_point FROM _raft_sync').get().sync_point
  }

  apply(commands: readonly Command[]): readonly Result<Value>[] {
    return commands.map(({ index, data }) => {
      this.#begin()
      try {
        const value = this.app.execute(data)
        this.#db.exec(`UPDATE _raft SET applied = ${index}; COMMIT`)
        return { value }
      } catch (error) {
        // The command may have changed the schema before it failed.
        this.#isSchemaCurrent = null
        if (this.#db.isTransaction) this.#db.exec('ROLLBACK')
        if (!isSameOnEveryMember(error as Error)) throw error
        this.#db.exec(`UPDATE _raft SET applied = ${index}`)
        return { error: (error as Error).message }
      }
    })
  }

  /** A synced commit also makes all earlier commits in SQLite's write-ahead log durable. */
  saveSyncPoint(syncPoint: string): void {
    this.#db.exec('PRAGMA synchronous = FULL')
    // Change the row even if the sync point is the same, because SQLite skips an empty commit.
    this.#db.prepare('UPDATE _raft_sync SET sync_point = ?, count = count + 1').run(syncPoint)
    this.#db.exec('PRAGMA synchronous = NORMAL')
  }

  snapshot(): AsyncIterable<Uint8Array> {
    return snapshotOf(this.path, this.#temporary)
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const received = join(this.#temporary, 'received')
    await writeFile(received, chunks, { flush: true })
    openDatabase(received, { isSnapshot: true }).close()
    // Queries must not see a closed database, so nothing is awaited until it is open again.
    this.#db.close()
    for (const suffix of ['-wal', '-shm']) rmSync(this.path + suffix, { force: true })
    renameSync(received, this.path)
    this.#db = openDatabase(this.path)
    this.#isSchemaCurrent = null
    this.app = this.#connect(this.#db)
    await using directory = await open(dirname(this.path))
    if (process.platform !== 'win32') await directory.sync()
  }

  [Symbol.dispose](): void {
    if (this.#db.isOpen) this.#db.close()
  }

  /** Reloading the schema takes far longer than a small write, so skip it if nothing has changed. */
  #begin(): void {
    if (this.#isSchemaCurrent?.()) return this.#db.exec('BEGIN')
    this.#db.exec(BEGIN_COMMAND)
    this.#isSchemaCurrent = trackSchema(this.#db)
  }
}

/** Returns an existing database as the argument of `bootstrapFromState`. The file is only read. */
export function existingDatabase(
  path: string,
  temporary: string,
): Pick<StateMachine, 'durableIndex' | 'snapshot'> {
  using db = new DatabaseSync(path, { readOnly: true })
  const applied = hasTable(db, '_raft') ? db.prepare('SELECT applied FROM _raft').get().applied : 0
  return { durableIndex: Number(applied), snapshot: () => snapshotOf(path, temporary) }
}

/** Captures the state in a read transaction, and copies it in the background while writes continue. */
function snapshotOf(path: string, temporary: string): AsyncIterable<Uint8Array> {
  const reader = new DatabaseSync(path, { readOnly: true })
  reader.exec('BEGIN; SELECT count(*) FROM sqlite_schema')
  const copy = join(temporary, randomUUID())
  return (async function* () {
    try {
      await backup(reader, copy, { rate: 2_000 }).finally(() => reader.close())
      yield* createReadStream(copy, { highWaterMark: 256 << 10 })
    } finally {
      await rm(copy, { force: true })
    }
  })()
}

function openDatabase(path: string, { isSnapshot = false } = {}): Database {
  const db = new DatabaseSync(path, { defensive: true })
  if (!isSnapshot && !hasTable(db, '_raft') && hasTable(db, '*')) {
    db.close()
    throw new Error(
      `other members would not receive the data in ${path}: import it with bootstrapFromState`,
    )
  }
  db.exec(`
    PRAGMA journal_mode = WAL;
    PRAGMA synchronous = NORMAL;
    PRAGMA journal_size_limit = ${64 << 20};
    BEGIN;
    CREATE TABLE IF NOT EXISTS _raft AS SELECT 0 AS applied;
    CREATE TABLE IF NOT EXISTS _raft_sync AS SELECT NULL AS sync_point, 0 AS count;
    COMMIT;
  `)
  return db
}

/** Returns a function that checks whether the connection's cached schema is still that of the file. */
function trackSchema(db: Database): () => boolean {
  // Even a query can change cached statistics, or the state of a virtual table, without a trace.
  const virtual = "SELECT 1 FROM sqlite_schema WHERE type = 'table' AND NOT ifnull(rootpage, 0)"
  if (hasTable(db, 'sqlite_stat*') || db.prepare(virtual).get()) return () => false
  const version = db.prepare('PRAGMA schema_version')
  const before = version.get().schema_version
  return () => version.get().schema_version === before
}

function isSameOnEveryMember(error: Error & { errcode?: number }): boolean {
  if (error instanceof InvalidCommandError) return true
  const { errcode = 0 } = error
  return errcode === CORRUPT_VTAB || SQL_ERROR_CODES.includes(errcode & 0xff)
}

function hasTable(db: Database, pattern: string): boolean {
  return db.prepare('SELECT 1 FROM sqlite_schema WHERE name GLOB ?').get(pattern) !== undefined
}
