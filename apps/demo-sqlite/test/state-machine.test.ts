import {
  copyFileSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import type { StateMachine } from '@coracle/raft-core'
import { stateMachineConformance } from '@coracle/raft-core/conformance'
import { DatabaseSync } from '@photostructure/sqlite'
import { LONG } from '@coracle/tooling-vitest/long'
import { afterAll, describe, expect, test, vi } from 'vitest'
import { encodeCommand, type Outcome, Sql } from '../src/sql.ts'
import { BEGIN_COMMAND, existingDatabase, SqliteStateMachine } from '../src/state-machine.ts'
import { parseScript } from '../src/statements.ts'
import { databaseDirectory } from './directory.ts'

const directory = databaseDirectory()
const opened: Machine[] = []
const newPath = (): string => join(directory, `${opened.length}.db`)

afterAll(() => {
  for (const machine of opened) machine[Symbol.dispose]()
})

/** Records how much of the write-ahead log is synced. These tests never fill the log. */
class Machine extends SqliteStateMachine<Outcome, Sql> {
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

describe('conformance', LONG, () => {
  const statements = [
    'CREATE TABLE t (n UNIQUE, r DEFAULT (random()), at DEFAULT CURRENT_TIMESTAMP)',
    ...Array.from({ length: 12 }, (_, n) => `INSERT INTO t (n) VALUES (${n % 9}) RETURNING *`),
    'UPDATE t SET n = n + 100 RETURNING n',
  ]
  stateMachineConformance({
    test,
    create: () => new Machine(),
    commands: statements.map((sql) => encodeCommand({ sql })),
    unknownCommands: [Buffer.from(JSON.stringify({ type: 'batch', sql: 'DELETE FROM t' }))],
    observe: (machine: StateMachine) => (machine as Machine).app.digest(),
    reopen(machine: StateMachine) {
      ;(machine as Machine)[Symbol.dispose]()
      return new Machine((machine as Machine).path)
    },
    losePower: (machine: StateMachine) => (machine as Machine).losePower(),
  })
})

test('a client cannot propose an unknown command', () => {
  const script = parseScript('{"type": "batch", "sql": "SELECT 1 AS n"}')!
  expect(new Machine().run('', encodeCommand(script))).toMatchObject({
    value: { rows: [{ n: 1 }] },
  })
})

test('random values and the time come from the command', () => {
  const command = {
    sql: "SELECT random() a, random() b, randomblob(4) c, date(CURRENT_TIMESTAMP, '+1 day') d",
  }
  const data = Buffer.from(JSON.stringify({ ...command, seed: 's', time: '2001-02-03T04:05:06Z' }))
  const result = new Machine().run('', data)
  expect(result).toEqual(new Machine().run('', data))
  const [row] = (result as { value: Outcome }).value.rows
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
    'CREATE VIEW temp.u AS SELECT 1',
    'CREATE VIRTUAL TABLE temp.u USING fts5(a)',
    'CREATE TRIGGER temp.u AFTER INSERT ON main.t BEGIN SELECT 1; END',
    'ANALYZE',
    'PRAGMA optimize',
    'PRAGMA case_sensitive_like = ON',
    'SELECT * FROM pragma_page_count',
    "UPDATE t SET b = fts5_locale('en', a)",
    "SELECT fts3_tokenizer('simple')",
    'SELECT fts5_source_id()',
    'UPDATE t SET b = changes() + total_changes()',
    "SELECT randomblob('many')",
    'SELECT hex(zeroblob(3e8))',
    'SELECT 1 AS n, 2 AS n',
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
  expect(result).toEqual({ value: { rows: [{ text: 'größe; 😀 raft' }], changes: 1 } })
})

test.each(['', 'RETURNING n'])('a local failure of INSERT %s is thrown, not returned', (clause) => {
  const machine = new Machine()
  machine.run('CREATE TABLE t (n)')
  using other = new DatabaseSync(machine.path)
  other.exec('BEGIN IMMEDIATE')
  expect(() => machine.run(`INSERT INTO t VALUES (1) ${clause}`)).toThrow('database is locked')
})

test.each(['', 'RETURNING 1'])('a full disk during INSERT %s is thrown', (clause) => {
  using machine = new SqliteStateMachine(`${newPath()}-full${clause}`, (db) => {
    db.exec('CREATE TABLE t (n); PRAGMA max_page_count = 10')
    return new Sql(db)
  })
  const data = encodeCommand({ sql: `INSERT INTO t VALUES (zeroblob(1e6)) ${clause}` })
  expect(() => machine.apply([{ index: 1, term: 1, data }])).toThrow('disk is full')
})

test('corruption that a later row of a SELECT finds is thrown', () => {
  const machine = new Machine()
  machine.run('CREATE TABLE t (n); INSERT INTO t VALUES (1), (zeroblob(1e4))')
  using db = new DatabaseSync(machine.path)
  db.exec('PRAGMA wal_checkpoint(TRUNCATE)')
  const path = newPath()
  // The last two pages hold the end of the second row.
  writeFileSync(path, readFileSync(machine.path).fill(0xff, statSync(machine.path).size - 2 * 4096))
  const corrupt = new Machine(path)
  expect(corrupt.run('SELECT n FROM t LIMIT 1')).toHaveProperty('value')
  expect(() => corrupt.run('SELECT n FROM t')).toThrow('malformed')
})

test('a failure without a code that does not recur is thrown', () => {
  let calls = 0
  using machine = new SqliteStateMachine(`${newPath()}-transient`, (db) => {
    db.function('flaky', () => (calls++ === 0 ? '{' : '1'))
    return new Sql(db)
  })
  const data = encodeCommand({ sql: 'SELECT json(flaky())' })
  expect(() => machine.apply([{ index: 1, term: 1, data }])).toThrow('malformed JSON')
})

test('an exception of an unknown type is thrown', () => {
  using machine = new SqliteStateMachine(`${newPath()}-failing`, () => ({
    execute: () => new ArrayBuffer(Number.MAX_SAFE_INTEGER),
  }))
  expect(() => machine.apply([{ index: 1, term: 1, data: Buffer.of() }])).toThrow(RangeError)
})

test.each([
  ["INSERT INTO t VALUES ('closed') RETURNING a", 'unable to open'],
  ["INSERT OR ROLLBACK INTO t VALUES ('1') RETURNING a", 'UNIQUE'],
  ["INSERT INTO s (s, rowid, a) VALUES ('delete', 1, 'x') RETURNING 1", 'malformed'],
  ["INSERT INTO t VALUES ('{'); SELECT json(a) FROM t", 'malformed JSON'],
  [
    "INSERT INTO t VALUES ('{'); WITH u AS (SELECT a FROM t) SELECT a, json(a) FROM u ORDER BY a",
    'JSON',
  ],
  ["VALUES (1), (json('{'))", 'malformed JSON'],
  ["INSERT INTO t VALUES ('utc'); SELECT date(0, a) FROM t", 'time zone'],
])('the SQL error of %s is a result', (sql, message) => {
  const machine = new Machine()
  machine.run(`
    CREATE TABLE t (a UNIQUE); INSERT INTO t VALUES ('1');
    CREATE VIRTUAL TABLE s USING fts5(a, content = t);
    CREATE TRIGGER closed BEFORE INSERT ON t WHEN new.a = 'closed'
      BEGIN SELECT RAISE(ABORT, 'unable to open'); END`)
  const before = machine.app.digest()
  expect(machine.run(sql)).toEqual({ error: expect.stringContaining(message) })
  expect(machine.app.digest()).toBe(before)
})

test('a restored member plans a join like a member that dropped an analyzed index', async () => {
  const path = join(directory, 'analyzed.db')
  using db = new DatabaseSync(path)
  db.exec(`
    CREATE TABLE plans (id INTEGER PRIMARY KEY, name TEXT); CREATE INDEX plans_name ON plans (name);
    CREATE TABLE users (id INTEGER PRIMARY KEY, name TEXT, plan TEXT); CREATE INDEX i ON users (name);
    INSERT INTO plans (name) VALUES (0), (1), (2);
    WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 200)
      INSERT INTO users (name, plan) SELECT i, i % 3 FROM n;
    ANALYZE`)
  const [running, restored] = [new Machine(), new Machine()]
  await running.restore(existingDatabase(path, directory).snapshot())
  running.run('DROP INDEX plans_name')
  await restored.restore(running.snapshot())
  const sql = 'CREATE TABLE t AS SELECT users.name FROM users JOIN plans ON plans.name = users.plan'
  for (const machine of [running, restored]) expect(machine.run(sql)).toHaveProperty('value')
  expect(restored.app.digest()).toBe(running.app.digest())
})

test.each([
  ['INSERT INTO t VALUES (2); UPDATE t SET n = 3', 0],
  ['CREATE INDEX j ON t (n)', 1],
  ['CREATE INDEX j ON t (n); SELECT nonsense', 1],
  ['ANALYZE', 3],
  ['CREATE VIRTUAL TABLE search USING fts5(text)', 3],
])('after %s, three writes reload the schema %i times', (first, reloads) => {
  const exec = vi.fn<(sql: string) => void>()
  using machine = new SqliteStateMachine(join(mkdtempSync(join(directory, 'm')), 'db'), (db) => {
    db.exec('CREATE TABLE t (n); CREATE INDEX i ON t (n); INSERT INTO t VALUES (1)')
    const original = db.exec.bind(db)
    Object.defineProperty(db, 'exec', { value: exec.mockImplementation(original) })
    return { execute: (command) => original(String(command)) }
  })
  const insert = 'INSERT INTO t VALUES (1)'
  const commands = [first, insert, insert, insert]
  machine.apply(commands.map((sql, at) => ({ index: at + 1, term: 1, data: Buffer.from(sql) })))
  // The first command always reloads the schema.
  expect(exec.mock.calls.filter(([sql]) => sql === BEGIN_COMMAND)).toHaveLength(1 + reloads)
})

test('a query does not change the row order of later writes to an analyzed database', async () => {
  const path = join(directory, 'invoices.db')
  using db = new DatabaseSync(path)
  db.exec(`
    CREATE TABLE plans (name TEXT); CREATE TABLE users (name TEXT, plan TEXT);
    CREATE TABLE invoices (name TEXT);
    INSERT INTO plans VALUES (2), (1), (0);
    WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 200)
      INSERT INTO users SELECT i, i % 3 FROM n;
    ANALYZE`)
  const invoicesAfter = async (sql: string) => {
    const machine = new Machine()
    await machine.restore(existingDatabase(path, directory).snapshot())
    machine.run('DELETE FROM invoices')
    machine.app.query({ sql })
    machine.run('INSERT INTO invoices SELECT u.name FROM users u JOIN plans p ON p.name = u.plan')
    return machine.app.query({ sql: 'SELECT name FROM invoices' })
  }
  // Compiling this statement raises the table's cached row estimate.
  const explained = await invoicesAfter('EXPLAIN CREATE INDEX p ON plans (name)')
  expect(explained).toHaveLength(200)
  expect(explained).toEqual(await invoicesAfter('SELECT 1'))
})

test('a restore replaces the target of a symbolic link', async (context) => {
  context.skip(process.platform === 'win32', 'Windows needs a privilege to link to a file')
  const [link, target] = [join(directory, 'link.db'), join(directory, 'target.db')]
  symlinkSync(target, link)
  const source = new Machine()
  source.run('CREATE TABLE t AS SELECT 7 AS n')
  await new Machine(link).restore(source.snapshot())
  using db = new DatabaseSync(target)
  expect(db.prepare('SELECT n FROM t').get()).toEqual({ n: 7 })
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

test('a restore does not replace the file, which may still be open', async () => {
  const [source, machine] = [new Machine(), new Machine()]
  source.run('CREATE TABLE t AS SELECT 7 AS n')
  using db = new DatabaseSync(machine.path)
  await machine.restore(source.snapshot())
  expect(db.prepare('SELECT n FROM t').get()).toEqual({ n: 7 })
})

test.each(['page_size = 65536', 'encoding = utf16', 'auto_vacuum = FULL'])(
  'a database with %s can be restored repeatedly',
  async (pragma) => {
    const path = join(directory, `${pragma}.db`)
    using db = new DatabaseSync(path)
    db.exec(`PRAGMA ${pragma}; CREATE TABLE t AS SELECT 'ä' AS a`)
    const machine = new Machine()
    for (let round = 0; round < 2; round++) {
      await machine.restore(existingDatabase(path, directory).snapshot())
      const result = machine.run("UPDATE t SET a = a || 'ö' RETURNING a")
      expect(result).toMatchObject({ value: { rows: [{ a: 'äö' }] } })
    }
  },
)

test('each restore can have another page size and encoding', async () => {
  // A statement that is not garbage collected keeps its closed connection open.
  const statements: unknown[] = []
  using machine = new SqliteStateMachine(`${newPath()}-pages`, (db) => {
    statements.push(db.prepare('SELECT applied FROM _raft'))
    return new Sql(db)
  })
  for (const [bytes, encoding] of [
    [4096, 'utf8'],
    [8192, 'utf16'],
    [2048, 'utf8'],
  ]) {
    const path = join(directory, `pages-${bytes}.db`)
    using db = new DatabaseSync(path)
    db.exec(`PRAGMA page_size = ${bytes}; PRAGMA encoding = ${encoding}`)
    db.exec(`CREATE TABLE t AS SELECT ${bytes} AS n`)
    await machine.restore(existingDatabase(path, directory).snapshot())
    expect(machine.app.query({ sql: 'SELECT n FROM t' })).toEqual([{ n: bytes }])
  }
})

test("a sync flushes the drive's cache on macOS", () => {
  using machine = new SqliteStateMachine(`${newPath()}-sync`, (db) => ({
    execute: () => db.prepare('PRAGMA fullfsync').get(),
  }))
  expect(machine.app.execute()).toEqual({ fullfsync: 1 })
})
