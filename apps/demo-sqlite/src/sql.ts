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

const MAX_ROWS = 10_000

const READS: readonly number[] = [
  constants.SQLITE_SELECT,
  constants.SQLITE_READ,
  constants.SQLITE_FUNCTION,
]
/** Not listed, and therefore rejected: ATTACH, transaction control, temporary objects, recursion. */
const WRITES: readonly number[] = [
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
const LOCAL_TABLES = /\b(_raft|_raft_sync|dbstat|pragma_\w+)\b/i

/** A string, a quoted name, a comment, a word or any other character. */
const TOKEN = /'[^']*'?|"[^"]*"?|`[^`]*`?|\[[^\]]*\]?|--[^\n]*|\/\*[^]*?(?:\*\/|$)|\w+|[^]/g

/** Fixes the time and the random seed, so that every member computes the same result. */
export function encodeCommand(script: Script): Uint8Array {
  return Buffer.from(JSON.stringify({ ...script, ...newContext() }))
}

export class Sql {
  readonly #db: Database
  #context = newContext()
  /** The actions that the running statement may take. Null for the state machine's own statements. */
  #allowed: readonly number[] | null = null

  constructor(db: Database) {
    this.#db = db
    replaceFunctions(db, () => this.#context)
    db.setAuthorizer((action, name, _, schema) =>
      this.#isAllowed(action, name ?? '', schema) ? constants.SQLITE_OK : constants.SQLITE_DENY,
    )
  }

  execute(command: Uint8Array): Rows {
    const { time, seed, ...script } = JSON.parse(new TextDecoder().decode(command)) as Script &
      Context
    return this.#run(script, [...READS, ...WRITES], { time, seed, draws: 0 })
  }

  query(script: Script): Rows {
    // Some statements, such as VACUUM INTO, are not reported to the authorizer, but fail here.
    this.#db.exec('PRAGMA query_only = ON; BEGIN')
    try {
      return this.#run(script, READS, newContext())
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
  #run({ sql, params = {} }: Script, allowed: readonly number[], context: Context): Rows {
    if (LOCAL_TABLES.test(sql)) throw new Error(`${LOCAL_TABLES.exec(sql)?.[0]} is not replicated`)
    this.#context = context
    this.#allowed = allowed
    try {
      let rows: Rows = []
      for (const text of splitStatements(sql)) {
        const statement = this.#read(text)
        statement.setAllowUnknownNamedParameters(true)
        rows = collect(statement.iterate(params))
      }
      return rows
    } finally {
      this.#allowed = null
    }
  }

  #read(sql: string): ReturnType<Database['prepare']> {
    const statement = this.#db.prepare(sql)
    statement.setReadBigInts(true)
    return statement
  }

  #isAllowed(action: number, name: string, schema: string | null): boolean {
    if (this.#allowed === null) return true
    if (action === constants.SQLITE_PRAGMA) return PRAGMAS.includes(name.toLowerCase())
    // `CREATE TABLE temp.name` is reported as an ordinary table.
    if (action === constants.SQLITE_INSERT && schema === 'temp') return false
    return this.#allowed.includes(action)
  }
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

function collect(source: Iterable<object>): Rows {
  const rows = []
  for (const row of source)
    if (rows.push(toJson(row)) > MAX_ROWS)
      throw new RangeError(`more than ${MAX_ROWS} rows: add a LIMIT`)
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
