/** Runs the SQL of clients, and rejects statements that reach outside the replicated database. */
import { createHash, randomUUID } from 'node:crypto'
import { constants, type DatabaseSyncInstance as Database } from '@photostructure/sqlite'
import { type Context, replaceFunctions } from './functions.ts'

/** One or more statements, and the values of their named parameters. */
export interface Script {
  readonly sql: string
  readonly params?: Readonly<Record<string, string | number | null>>
}

export type Rows = readonly Readonly<Record<string, unknown>>[]

const MAX_RESULT_BYTES = 4 << 20

/** Not listed, and therefore rejected: ATTACH, transaction control, temporary objects, recursion. */
const ALLOWED_ACTIONS: readonly number[] = [
  constants.SQLITE_SELECT,
  constants.SQLITE_READ,
  constants.SQLITE_FUNCTION,
  constants.SQLITE_INSERT,
  constants.SQLITE_UPDATE,
  constants.SQLITE_DELETE,
  constants.SQLITE_CREATE_TABLE,
  constants.SQLITE_CREATE_VTABLE,
  constants.SQLITE_CREATE_INDEX,
  constants.SQLITE_CREATE_TRIGGER,
  constants.SQLITE_CREATE_VIEW,
  constants.SQLITE_ALTER_TABLE,
  constants.SQLITE_REINDEX,
  constants.SQLITE_DROP_TABLE,
  constants.SQLITE_DROP_VTABLE,
  constants.SQLITE_DROP_INDEX,
  constants.SQLITE_DROP_TRIGGER,
  constants.SQLITE_DROP_VIEW,
]
/** Full-text indexes and ALTER TABLE use the last two. */
const PRAGMAS = ['table_info', 'index_list', 'foreign_key_list', 'data_version', 'quick_check']
/** Tables whose content differs between members. */
const LOCAL_TABLES = /\b(_raft|_raft_sync|dbstat|sqlite_stat\d|pragma_data_version)\b/i

/** A string, a quoted name, a comment, a word or any other character. */
const TOKEN = /'[^']*'?|"[^"]*"?|`[^`]*`?|\[[^\]]*\]?|--[^\n]*|\/\*[^]*?(?:\*\/|$)|\w+|[^]/g

/** Fixes the time and the random seed, so that every member computes the same result. */
export function encodeCommand(script: Script): Uint8Array {
  return Buffer.from(JSON.stringify({ ...script, ...newContext() }))
}

export class Sql {
  readonly #db: Database
  #context = newContext()
  /** False for the state machine's own statements, which are not restricted. */
  #isClientRunning = false

  constructor(db: Database) {
    this.#db = db
    replaceFunctions(db, () => this.#context)
    db.setAuthorizer((action, name, argument, schema) =>
      !this.#isClientRunning || isAllowed(action, name ?? '', argument, schema)
        ? constants.SQLITE_OK
        : constants.SQLITE_DENY,
    )
  }

  execute(command: Uint8Array): Rows {
    const { time, seed, ...script } = JSON.parse(new TextDecoder().decode(command)) as Script &
      Context
    return this.#run(script, { time, seed, draws: 0 })
  }

  query(script: Script): Rows {
    // VACUUM INTO would write a file despite `query_only`, but fails inside a transaction.
    this.#db.exec('PRAGMA query_only = ON; BEGIN')
    try {
      return this.#run(script, newContext())
    } finally {
      if (this.#db.isTransaction) this.#db.exec('ROLLBACK')
      this.#db.exec('PRAGMA query_only = OFF')
    }
  }

  /** Hashes the schema and all rows, to compare members. */
  digest(): string {
    const hash = createHash('sha256')
    const schema = this.#db.prepare('SELECT type, name, sql FROM sqlite_schema ORDER BY name').all()
    for (const { type, name, sql } of schema) {
      if (LOCAL_TABLES.test(name)) continue
      hash.update(String(sql))
      if (type !== 'table' || /^CREATE VIRTUAL/i.test(sql)) continue
      for (const row of this.#read(`SELECT * FROM "${name.replaceAll('"', '""')}"`).iterate())
        hash.update(JSON.stringify(toJson(row)))
    }
    return hash.digest('hex')
  }

  /** Returns the rows of the last statement. */
  #run({ sql, params = {} }: Script, context: Context): Rows {
    if (LOCAL_TABLES.test(sql)) throw new Error(`${LOCAL_TABLES.exec(sql)?.[0]} is not replicated`)
    this.#context = context
    this.#isClientRunning = true
    try {
      let rows: Rows = []
      for (const text of splitStatements(sql)) {
        const statement = this.#read(text)
        statement.setAllowUnknownNamedParameters(true)
        // Prefer `run`, whose errors have a code.
        const hasRows = statement.columns().length > 0
        rows = hasRows ? collect(statement.iterate(params)) : []
        if (!hasRows) statement.run(params)
      }
      return rows
    } finally {
      this.#isClientRunning = false
    }
  }

  #read(sql: string): ReturnType<Database['prepare']> {
    const statement = this.#db.prepare(sql)
    statement.setReadBigInts(true)
    return statement
  }
}

function isAllowed(
  action: number,
  name: string,
  argument: string | null,
  schema: string | null,
): boolean {
  // R-tree indexes read the page size.
  if (action === constants.SQLITE_PRAGMA)
    return PRAGMAS.includes(name.toLowerCase()) || (name === 'page_size' && argument === null)
  // `CREATE TABLE temp.name` is reported as an ordinary table.
  if (action === constants.SQLITE_INSERT && schema === 'temp') return false
  return ALLOWED_ACTIONS.includes(action)
}

function newContext(): Context {
  return { time: new Date().toISOString(), seed: randomUUID(), draws: 0 }
}

/** Splits a script and removes its comments. `prepare` would silently ignore later statements. */
function* splitStatements(sql: string): Generator<string> {
  if (sql.includes('\0')) throw new Error('the SQL contains a NUL character')
  let text = ''
  for (const [token] of sql.matchAll(TOKEN)) {
    // The statements in the body of a trigger also end with a semicolon.
    const isInTrigger = (): boolean =>
      /^\s*CREATE\s+TRIGGER/i.test(text) && !/;\s*END\s*$/i.test(text)
    if (token !== ';' || isInTrigger()) text += /^(--|\/\*)/.test(token) ? ' ' : token
    else {
      if (text.trim() !== '') yield text
      text = ''
    }
  }
  if (text.trim() !== '') yield text
}

/** Every member holds the result of a write in memory, so it must be small. */
function collect(source: Iterable<object>): Rows {
  const rows = []
  let bytes = 0
  for (const row of source) {
    rows.push(toJson(row))
    bytes += JSON.stringify(rows.at(-1)).length
    if (bytes > MAX_RESULT_BYTES)
      throw new RangeError(`the result exceeds ${MAX_RESULT_BYTES} bytes: add a LIMIT`)
  }
  return rows
}

/** Converts blobs to hexadecimal strings, and integers beyond 2^53 to decimal strings. */
function toJson(row: object): Rows[number] {
  const convert = (value: unknown): unknown => {
    if (value instanceof Uint8Array) return Buffer.from(value).toString('hex')
    if (typeof value !== 'bigint') return value
    return Number.isSafeInteger(Number(value)) ? Number(value) : String(value)
  }
  return Object.fromEntries(Object.entries(row).map(([name, value]) => [name, convert(value)]))
}
