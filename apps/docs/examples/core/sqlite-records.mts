import { DatabaseSync } from 'node:sqlite'
import { StorageError } from '@coracle/raft-core'
import { crc32 } from '@coracle/raft-core/codec'

type Kind = 'state' | 'entry' | 'snapshot' | 'chunk'
type Row = Record<string, unknown> | undefined
export type Records = ReturnType<typeof openRecords>

const SQLITE_BUSY = 5
const SQLITE_FULL = 13
const SETUP = `
  PRAGMA locking_mode = EXCLUSIVE; -- keeps the lock until close()
  PRAGMA journal_mode = TRUNCATE; -- a rollback frees its disk space
  PRAGMA synchronous = FULL;
  PRAGMA fullfsync = ON; -- for macOS
  BEGIN EXCLUSIVE;
  PRAGMA user_version = 1; -- syncs the last commit of a killed process
  CREATE TABLE IF NOT EXISTS records (
    kind TEXT, id INTEGER, crc INTEGER, data BLOB, PRIMARY KEY (kind, id)
  );
  COMMIT`

export function verify(row: Row): Uint8Array {
  const { crc, data } = row ?? {}
  if (data instanceof Uint8Array && crc32(data) === crc) return data
  throw new Error('a record of the Raft storage is missing or corrupt')
}

export function openRecords(path: string) {
  const db = new DatabaseSync(path)
  try {
    db.exec(SETUP)
    // A corrupt index hides rows, so the storage could look new.
    if (db.prepare('PRAGMA integrity_check').get()?.integrity_check !== 'ok')
      throw new StorageError('CORRUPT', 'is corrupted', { location: path })
  } catch (cause) {
    db.close()
    if ((cause as { errcode?: number }).errcode !== SQLITE_BUSY) throw cause
    throw new StorageError('LOCKED', 'is in use', { location: path, cause })
  }
  const select = db.prepare('SELECT * FROM records WHERE kind = ? AND id = ?')
  const replace = db.prepare('REPLACE INTO records VALUES (?, ?, ?, ?)')
  const remove = db.prepare(
    'DELETE FROM records WHERE kind = ? AND id BETWEEN ? AND ?',
  )
  return {
    get: (kind: Kind, id: number): Row => select.get(kind, id),
    put(kind: Kind, id: number, data: Uint8Array) {
      replace.run(kind, id, crc32(data), data)
    },
    remove(kind: Kind, first = 0, last = Number.MAX_SAFE_INTEGER) {
      remove.run(kind, first, last)
    },
    transaction(write: () => void) {
      db.exec('BEGIN')
      try {
        write()
        db.exec('COMMIT')
      } catch (error) {
        if (db.isTransaction) db.exec('ROLLBACK')
        if ((error as { errcode?: number }).errcode === SQLITE_FULL)
          Object.assign(error as Error, { code: 'ENOSPC' })
        throw error
      }
    },
    close: () => db.close(),
  }
}
