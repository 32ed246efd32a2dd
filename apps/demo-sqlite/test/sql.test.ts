import { DatabaseSync } from '@photostructure/sqlite'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { type Outcome, Sql } from '../src/sql.ts'
import { InvalidCommandError } from '../src/state-machine.ts'
import { parseScript, readScript, type Script } from '../src/statements.ts'

const prepared = vi.hoisted((): string[] => [])

vi.mock(import('@photostructure/sqlite'), async (importOriginal) => {
  const original = await importOriginal()
  class Recording extends original.DatabaseSync {
    override prepare(sql: string) {
      prepared.push(sql)
      return super.prepare(sql)
    }
  }
  return { ...original, DatabaseSync: Recording }
})

const TIME = '2001-02-03T04:05:06.789Z'
const MAX_ROW_ID = '9223372036854775807'

function open(schema = '') {
  const db = new DatabaseSync(':memory:')
  onTestFinished(() => db.close())
  db.exec(schema)
  const app = new Sql(db)
  const execute = (sql: string, params: Script['params'] = {}): Outcome =>
    app.execute(Buffer.from(JSON.stringify({ sql, params, time: TIME, seed: 's' })))
  return { app, execute }
}

describe('parameters', () => {
  test.each([':name', '@name', '$name', ':constructor', '?', '?1', ':né', '$n(x)', '$n::x'])(
    'the parameter %s is rejected without a value',
    (parameter) => {
      const run = () => open().execute(`SELECT ${parameter}`, { n: 1, '': 1 })
      expect(run).toThrow('has no value')
    },
  )

  test('each statement receives its parameters, and integers stay integers', () => {
    const { rows } = open('CREATE TABLE t (a$b TEXT)').execute(
      `INSERT INTO t VALUES (:n); -- :comment
       SELECT a$b, ':text' AS "@name", :é + @é AS sum, :none AS none FROM t`,
      { n: 15551234567, é: 0.25, ':none': null },
    )
    expect(rows).toEqual([{ a$b: '15551234567', '@name': ':text', sum: 0.5, none: null }])
  })

  test('a 64-bit integer can be sent as a string', () => {
    const id = '1234567890123456789'
    const { execute } = open('CREATE TABLE t (id INTEGER PRIMARY KEY)')
    expect(execute('INSERT INTO t VALUES (:id) RETURNING id', { id }).rows).toEqual([{ id }])
  })

  const parse = (value: string) => parseScript(`{"sql": "", "params": {"n": ${value}}}`)

  test.each(['9007199254740993', '-1e400', '1e-20', '"a\\u0000b"', '"\\ud800"', 'true', '[]'])(
    'the value %s is rejected',
    (value) => expect(parse(value)).toBeUndefined(),
  )

  test.each(['9007199254740991', '0', '-0.5', '"😀"', 'null'])(
    'the value %s is accepted',
    (value) => expect(parse(value)?.params).toEqual({ n: JSON.parse(value) }),
  )
})

describe('request bodies', () => {
  test.each([
    Buffer.from("SELECT 'José'", 'latin1'),
    Buffer.from('{"sql": "SELECT :n", "params": {"n": "José"}}', 'latin1'),
    Buffer.from('\ufeffSELECT 1', 'utf16le'),
    Buffer.from(`{"sql": "SELECT '\\ud800'"}`),
  ])('body %$ is rejected because it is not UTF-8', (body) => {
    expect(() => readScript(body)).toThrow('not valid UTF-8')
  })

  test.each(['', ' ;\n;', '-- comment SELECT 1;', '/* comment */', '{"sql": ""}'])(
    'the body %j is rejected because it has no statement',
    (body) => expect(() => readScript(Buffer.from(body))).toThrow('no statement'),
  )

  test.each(["SELECT 'é😀'", `{"sql": "SELECT 'é😀'"}`])(
    'the body %s may start with a byte order mark',
    (body) => expect(readScript(Buffer.from(`\ufeff${body}`)).sql).toBe("SELECT 'é😀'"),
  )
})

describe('date functions', () => {
  test.each([
    ["datetime('now')", '2001-02-03 04:05:06'],
    ["date('NOW', '+1 day')", '2001-02-04'],
    ["date(CAST('now' || char(0) || 'x' AS BLOB))", '2001-02-03'],
    ['unixepoch()', 981173106],
    ["strftime('%f')", '06.789'],
    ["strftime('now', 0)", 'now'],
    ["time('subsec')", '04:05:06.789'],
    ["timediff('subsecond', 'now')", '+0000-00-00 00:00:00.000'],
    ["date('now or never')", null],
  ])("%s uses the command's time", (call, value) => {
    expect(open().execute(`SELECT ${call} AS value`).rows).toEqual([{ value }])
  })

  test("a default can use 'now' next to a CHECK constraint and an index on another function", () => {
    const { execute } = open(`
      CREATE TABLE t (at DEFAULT (datetime('now')) CHECK (at IS datetime(at)));
      CREATE INDEX i ON t (date(at))`)
    const { rows } = execute('INSERT INTO t DEFAULT VALUES RETURNING at')
    expect(rows).toEqual([{ at: '2001-02-03 04:05:06' }])
  })

  test("a query can compare a generated column with 'now'", () => {
    const { app } = open(
      "CREATE TABLE t (a, day AS (date(a))); INSERT INTO t VALUES ('1970-01-01')",
    )
    expect(app.query({ sql: "SELECT a FROM t WHERE day < date('now')" })).toHaveLength(1)
  })

  test.each([
    "CREATE INDEX i ON t (date(a)); INSERT INTO t VALUES ('now')",
    "INSERT INTO t VALUES ('now'); CREATE INDEX i ON t (DATE(a))",
    'CREATE INDEX i ON t (a) WHERE a > unixepoch(); INSERT INTO t VALUES (1)',
    "CREATE TABLE u (a, b AS (date(a)) STORED); INSERT INTO u VALUES ('now')",
    `CREATE TABLE u (a); CREATE INDEX i ON u (date(a));
     CREATE TRIGGER copy AFTER INSERT ON t BEGIN INSERT INTO u VALUES (new.a); END;
     INSERT INTO t VALUES ('now')`,
    `CREATE TABLE u (a REFERENCES t (a) ON UPDATE CASCADE); CREATE INDEX i ON u (date(a));
     INSERT INTO t VALUES (1); INSERT INTO u VALUES (1); UPDATE t SET a = 'now'`,
  ])('the time cannot reach an index or a generated column: %s', (sql) => {
    expect(() => open('CREATE TABLE t (a UNIQUE)').execute(sql)).toThrow("cannot take 'now'")
  })

  test('repeated calls prepare no further statements', () => {
    const { execute } = open()
    const { rows } = execute("SELECT julianday(value) FROM json_each('[1, 2, 3]')")
    expect(rows).toHaveLength(3)
    expect(prepared.filter((sql) => sql.includes('julianday(?)'))).toHaveLength(1)
  })
})

test.each([
  `INSERT INTO t (rowid) VALUES (${MAX_ROW_ID})`,
  `INSERT INTO t VALUES (1); UPDATE t SET rowid = ${MAX_ROW_ID}`,
  `CREATE VIRTUAL TABLE s USING fts5(a); INSERT INTO s (rowid) VALUES (${MAX_ROW_ID})`,
  'CREATE TABLE u AS SELECT * FROM t, t b, t c, t d, t e, t f; ALTER TABLE u RENAME TO v',
])('a statement that makes SQLite use random numbers is rejected: %s', (sql) => {
  expect(() => open('CREATE TABLE t (a)').execute(sql)).toThrow(InvalidCommandError)
})

test.each([
  ['INSERT INTO t VALUES (3), (4) RETURNING a', 2],
  ['UPDATE t SET a = a + 10; DELETE FROM t WHERE a = 11', 3],
  ['WITH n AS (SELECT 3) REPLACE INTO t SELECT * FROM n', 1],
  ['UPDATE t SET a = 0 WHERE a = 9', 0],
  ['WITH n AS (SELECT 1) SELECT * FROM n, t', 0],
  ['CREATE VIRTUAL TABLE s USING fts5(a)', 0],
])('%s changes %i rows', (sql, changes) => {
  const { execute } = open(`
    CREATE TABLE t (a PRIMARY KEY) WITHOUT ROWID; CREATE TABLE log (a);
    CREATE TRIGGER copy AFTER INSERT ON t BEGIN INSERT INTO log VALUES (new.a); END;
    INSERT INTO t VALUES (1), (2)`)
  expect(execute(sql).changes).toBe(changes)
})

describe('foreign keys', () => {
  const schema = `
    CREATE TABLE users (id INTEGER PRIMARY KEY); INSERT INTO users VALUES (1);
    CREATE TABLE posts (user REFERENCES users ON DELETE CASCADE); INSERT INTO posts VALUES (1)`

  test('dropping a table runs the ON DELETE actions of its children', () => {
    expect(open(schema).execute('DROP TABLE users; SELECT * FROM posts').rows).toEqual([])
  })

  test('rebuilding a table together with its children keeps their rows and references', () => {
    const { execute } = open(schema)
    const { rows } = execute(`
      CREATE TABLE new_users (id INTEGER PRIMARY KEY CHECK (id > 0));
      CREATE TABLE new_posts (user REFERENCES new_users ON DELETE CASCADE);
      INSERT INTO new_users SELECT * FROM users; INSERT INTO new_posts SELECT * FROM posts;
      DROP TABLE posts; DROP TABLE users;
      ALTER TABLE new_users RENAME TO users; ALTER TABLE new_posts RENAME TO posts;
      SELECT * FROM posts`)
    expect(rows).toEqual([{ user: 1 }])
    expect(execute('DELETE FROM users; SELECT * FROM posts').rows).toEqual([])
  })
})
