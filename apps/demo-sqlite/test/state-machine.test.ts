import { copyFileSync, existsSync, mkdtempSync, rmSync, statSync, truncateSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { StateMachine } from '@coracle/raft-core'
import { stateMachineConformance } from '@coracle/raft-core/conformance'
import { DatabaseSync } from '@photostructure/sqlite'
import { afterAll, describe, expect, test } from 'vitest'
import { encodeCommand, type Rows, Sql } from '../src/sql.ts'
import { existingDatabase, SqliteStateMachine } from '../src/state-machine.ts'

const directory = mkdtempSync(join(tmpdir(), 'demo-sqlite-'))
const opened: Machine[] = []
const newPath = (): string => join(directory, `${opened.length}.db`)

afterAll(() => {
  for (const machine of opened) machine[Symbol.dispose]()
  rmSync(directory, { recursive: true })
})

/** Records how much of the write-ahead log is synced. These tests never fill the log. */
class Machine extends SqliteStateMachine<Rows, Sql> {
  #syncedBytes = 0
  #index = 0

  constructor(path = newPath()) {
    super(path, (db) => new Sql(db))
    opened.push(this)
  }

  override saveSyncPoint(syncPoint: string): void {
    super.saveSyncPoint(syncPoint)
    this.#syncedBytes = statSync(`${this.path}-wal`).size
  }

  losePower(): Machine {
    const path = newPath()
    for (const suffix of ['', '-wal']) copyFileSync(this.path + suffix, path + suffix)
    truncateSync(`${path}-wal`, this.#syncedBytes)
    return new Machine(path)
  }

  run(sql: string, data = encodeCommand({ sql })) {
    return this.apply([{ index: ++this.#index, term: 1, data }])[0]
  }
}

describe('conformance', () => {
  const statements = [
    'CREATE TABLE t (n UNIQUE, r DEFAULT (random()), at DEFAULT CURRENT_TIMESTAMP)',
    ...Array.from({ length: 12 }, (_, n) => `INSERT INTO t (n) VALUES (${n % 9}) RETURNING *`),
    'UPDATE t SET n = n + 100 RETURNING n',
  ]
  stateMachineConformance({
    test,
    create: () => new Machine(),
    commands: statements.map((sql) => encodeCommand({ sql })),
    observe: (machine: StateMachine) => (machine as Machine).app.digest(),
    reopen(machine: StateMachine) {
      ;(machine as Machine)[Symbol.dispose]()
      return new Machine((machine as Machine).path)
    },
    losePower: (machine: StateMachine) => (machine as Machine).losePower(),
  })
})

test('random values and the time come from the command', () => {
  const command = {
    sql: "SELECT random() a, random() b, randomblob(4) c, date(CURRENT_TIMESTAMP, '+1 day') d",
  }
  const data = Buffer.from(JSON.stringify({ ...command, seed: 's', time: '2001-02-03T04:05:06Z' }))
  const result = new Machine().run('', data)
  expect(result).toEqual(new Machine().run('', data))
  const [row] = (result as { value: Rows }).value
  expect(row).toMatchObject({ c: expect.stringMatching(/^[\da-f]{8}$/), d: '2001-02-04' })
  expect(row?.['a']).not.toBe(row?.['b'])
})

test('statements that are unsafe to replicate are rejected and change nothing', () => {
  const machine = new Machine()
  const outside = join(directory, 'outside.db')
  machine.run("CREATE TABLE t (a, b DEFAULT (datetime('now'))); INSERT INTO t VALUES ('NOW', 1)")
  const before = machine.app.digest()
  for (const sql of [
    `ATTACH '${outside}' AS other`,
    `VACUUM INTO '${outside}'`,
    `COMMIT; VACUUM INTO '${outside}'`,
    'PRAGMA synchronous = OFF',
    "SELECT load_extension('x')",
    'CREATE TEMP TABLE u (a)',
    'CREATE TABLE temp.u (a)',
    'UPDATE "_RAFT" SET applied = 0',
    'INSERT INTO t (a) VALUES (1)',
    'UPDATE t SET b = date(a)',
    'UPDATE t SET b = unixepoch()',
    "UPDATE t SET b = timediff(0, 'subsec')",
    'SELECT zeroblob(3e6)',
    "UPDATE t SET b = time(0, 'localtime')",
    'UPDATE t SET b = last_insert_rowid()',
    'WITH RECURSIVE r(n) AS (SELECT 1 UNION SELECT n + 1 FROM r) SELECT count(*) FROM r',
    'DELETE FROM t; SELECT nonsense',
  ]) {
    expect(machine.run(sql), sql).toHaveProperty('error')
    expect(() => machine.app.query({ sql }), sql).toThrow(/./)
  }
  expect(() => machine.app.query({ sql: 'DELETE FROM t' })).toThrow(/readonly/)
  expect(machine.app.digest()).toBe(before)
  expect(existsSync(outside)).toBe(false)
})

test('a script can change the schema, and use comments, triggers and full-text search', () => {
  const result = new Machine().run(`
    CREATE TABLE a (text); -- ä; a comment
    CREATE VIRTUAL TABLE search USING fts5(text);
    CREATE TRIGGER copy AFTER INSERT ON a BEGIN INSERT INTO search VALUES (new.text); END;
    CREATE VIRTUAL TABLE boxes USING rtree(id, x, y);
    ALTER TABLE a ADD n CHECK (n IS NOT 0); ALTER TABLE a RENAME TO b; CREATE INDEX i ON b (date(n));
    INSERT INTO b (text) VALUES ('größe; 😀 raft');;
    SELECT text FROM search('raft'); /* done */`)
  expect(result).toEqual({ value: [{ text: 'größe; 😀 raft' }] })
})

test.each(['', 'RETURNING n'])('a local failure of INSERT %s is thrown, not returned', (clause) => {
  const machine = new Machine()
  machine.run('CREATE TABLE t (n)')
  using other = new DatabaseSync(machine.path)
  other.exec('BEGIN IMMEDIATE')
  expect(() => machine.run(`INSERT INTO t VALUES (1) ${clause}`)).toThrow('database is locked')
})

test('an existing database must be imported', async () => {
  const path = join(directory, 'existing.db')
  using db = new DatabaseSync(path)
  db.exec('PRAGMA page_size = 1024; CREATE TABLE draft AS SELECT 7 AS n')
  expect(() => new Machine(path)).toThrow('import it with bootstrapFromState')
  const machine = new Machine()
  await machine.restore(existingDatabase(path, directory).snapshot())
  expect(machine.app.query({ sql: 'SELECT n FROM draft' })).toEqual([{ n: 7 }])
})
