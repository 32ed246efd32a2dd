/**
 * A Raft state machine on a SQLite file. On Node 22.16 and later, the same classes are in `node:sqlite`.
 */
import { randomUUID } from 'node:crypto'
import { createReadStream, mkdirSync, realpathSync, rmSync } from 'node:fs'
import { open, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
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
const BUSY = 5
const PAGES_PER_STEP = 2_000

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
    // Keep the temporary files on the database's volume, even behind a symbolic link.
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

  /**
   * Copies the snapshot into the database, in one transaction. Windows would refuse to replace the
   * file, because this binding keeps it open until all its statements are garbage collected.
   */
  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const received = join(this.#temporary, 'received')
    await writeFile(received, chunks)
    setPageSize(this.#db, await readPageSize(received))
    const source = openDatabase(received, { isSnapshot: true })
    await backup(source, this.path, { rate: PAGES_PER_STEP }).finally(() => source.close())
    releaseLock(this.#db)
    // A connection cannot change its text encoding, which may differ in the snapshot.
    this.#db.close()
    this.#db = openDatabase(this.path)
    this.#isSchemaCurrent = null
    this.app = this.#connect(this.#db)
    await rm(received)
  }

  [Symbol.dispose](): void {
    this.#isSchemaCurrent = null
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
      await backup(reader, copy, { rate: PAGES_PER_STEP }).finally(() => reader.close())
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
    PRAGMA fullfsync = ON; -- On macOS, a plain fsync does not flush the drive's cache.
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

/** Reads the file's header, because a query would keep the file open. */
async function readPageSize(path: string): Promise<number> {
  await using file = await open(path)
  const { buffer } = await file.read({ buffer: Buffer.alloc(2), position: 16 })
  const size = buffer.readUInt16BE()
  return size === 1 ? 65_536 : size
}

/** In WAL mode, a backup needs equal page sizes. Fails if another connection is open. */
function setPageSize(db: Database, bytes: number): void {
  if (db.prepare('PRAGMA page_size').get().page_size === bytes) return
  db.exec(`
    PRAGMA journal_mode = DELETE;
    PRAGMA page_size = ${bytes};
    VACUUM;
    PRAGMA journal_mode = WAL;
  `)
}

/**
 * In WAL mode, a closed connection keeps its lock until its statements are garbage collected, which
 * would block `setPageSize` in the next restore.
 */
function releaseLock(db: Database): void {
  try {
    db.exec('PRAGMA journal_mode = DELETE')
  } catch (error) {
    // Another connection, such as an operator's, must not fail a restore that is complete.
    if ((error as { errcode?: number }).errcode !== BUSY) throw error
  }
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
