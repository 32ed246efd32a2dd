/** Detects the two cases in which SQLite itself uses random numbers that affect the data. */
import type { DatabaseSyncInstance as Database } from '@photostructure/sqlite'
import { InvalidCommandError } from './state-machine.ts'

const MAX_ROW_ID = 2n ** 63n - 1n
/** Excludes views and virtual tables, which have no pages, and tables WITHOUT ROWID. */
const HAS_ROW_IDS = `SELECT 1 FROM sqlite_schema WHERE name = ?1 AND type = 'table' AND rootpage > 0
  AND NOT EXISTS (SELECT 1 FROM pragma_index_info(?1))`
const RANDOM_COLUMNS = `SELECT 1 FROM pragma_table_info((SELECT name FROM sqlite_schema ORDER BY rowid DESC))
  WHERE name GLOB '*:[0-9][0-9][0-9]*'`

/** After the largest row ID, SQLite chooses row IDs at random. */
export function checkRowIds(db: Database, table: string): void {
  if (!db.prepare(HAS_ROW_IDS).get(table)) return
  if (db.prepare(`SELECT 1 FROM ${quote(table)} WHERE _rowid_ = ${MAX_ROW_ID}`).get())
    throw new InvalidCommandError(`the row IDs of ${table} must be below ${MAX_ROW_ID}`)
}

/** CREATE TABLE AS gives a random suffix to the sixth column of the same name. */
export function checkNewestTable(db: Database): void {
  if (db.prepare(RANDOM_COLUMNS).get())
    throw new InvalidCommandError('several columns have the same name: rename them with AS')
}

export function quote(name: string): string {
  return `"${name.replaceAll('"', '""')}"`
}
