/** Runs the SQL of clients, and rejects statements that reach outside the replicated database. */
import { createHash, randomUUID } from 'node:crypto'
import { UnknownCommandError } from '@coracle/raft-core'
import { constants, type DatabaseSyncInstance as Database } from '@photostructure/sqlite'
import { checkNewestTable, checkRowIds, quote } from './checks.ts'
import { type Context, replaceFunctions } from './functions.ts'
import { BEGIN_COMMAND, InvalidCommandError } from './state-machine.ts'
import { type Script, splitStatements, type Statement } from './statements.ts'

export type Rows = readonly Readonly<Record<string, unknown>>[]

export interface Outcome {
  /** The rows of the last statement. */
  readonly rows: Rows
  /** The rows that all statements inserted, updated or deleted, without their side effects. */
  readonly changes: number
}

const MAX_RESULT_BYTES = 4 << 20
/** Small enough that the JSON of any value fits in a JavaScript string. */
const MAX_VALUE_BYTES = 64 << 20
/** Marks a function call in a CHECK constraint, in the output of EXPLAIN. */
const IN_CHECK = 4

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

/** Fixes the time and the random seed, so that every member computes the same result. */
export function encodeCommand(script: Script): Uint8Array {
  return Buffer.from(JSON.stringify({ ...script, ...newContext() }))
}

/** A script has no `type`. A later release must set one for any command that it adds or changes. */
function decodeCommand(command: Uint8Array): Script & Context {
  const decoded = parseJson(command) as (Script & Context & { readonly type?: string }) | null
  if (decoded?.type !== undefined) throw new UnknownCommandError(decoded.type)
  if (typeof decoded?.sql === 'string') return decoded
  throw new InvalidCommandError('the command is not an SQL script')
}

function parseJson(bytes: Uint8Array): unknown {
  const text = new TextDecoder().decode(bytes)
  try {
    return JSON.parse(text)
  } catch {
    throw new InvalidCommandError('the command is not JSON')
  }
}

export class Sql {
  readonly #db: Database
  #context = newContext()
  /** False for the state machine's own statements, which are not restricted. */
  #isClientRunning = false
  /** The tables that the running script writes, including those behind triggers. */
  readonly #written = new Set<string>()

  constructor(db: Database) {
    this.#db = db
    replaceFunctions(db, () => this.#context)
    db.limits.length = MAX_VALUE_BYTES
    db.setAuthorizer((action, name, argument, schema) => {
      if (!this.#isClientRunning) return constants.SQLITE_OK
      if (action === constants.SQLITE_INSERT || action === constants.SQLITE_UPDATE)
        this.#written.add(name ?? '')
      const allowed = isAllowed(action, name ?? '', argument, schema)
      return allowed ? constants.SQLITE_OK : constants.SQLITE_DENY
    })
  }

  execute(command: Uint8Array): Outcome {
    try {
      return this.#execute(command, (statement) => this.#rowsOf(statement))
    } catch (error) {
      const { code, errcode } = error as { code?: string; errcode?: number }
      if (code !== 'ERR_SQLITE_ERROR' || errcode !== undefined) throw error
      // Unlike `node:sqlite`, this binding omits SQLite's code from the errors of `iterate`, so
      // reproduce the error with `run`. An error that does not recur was local, and stops the member.
      if (this.#db.isTransaction) this.#db.exec('ROLLBACK')
      this.#db.exec(BEGIN_COMMAND)
      this.#execute(command, (statement, isWrite) => this.#discardRows(statement, isWrite))
      throw error
    }
  }

  query(script: Script): Rows {
    // VACUUM INTO would write a file despite `query_only`, but fails inside a transaction.
    this.#db.exec('PRAGMA query_only = ON; BEGIN')
    try {
      return this.#run(script, newContext(), (statement) => this.#rowsOf(statement))
    } finally {
      if (this.#db.isTransaction) this.#db.exec('ROLLBACK')
      this.#db.exec('PRAGMA query_only = OFF')
    }
  }

  /** Evaluates a column's default as an insert into its table would, and throws if it is rejected. */
  checkDefault(table: string, expression: string): void {
    const { pureFunctions } = this.#explain(`INSERT INTO ${quote(table)} DEFAULT VALUES`)
    const script = { sql: `SELECT (${expression}\n)` }
    this.#run(script, { ...newContext(), pureFunctions }, (statement) => this.#rowsOf(statement))
  }

  /** Hashes the schema and all rows, to compare members. */
  digest(): string {
    const hash = createHash('sha256')
    const schema = this.#db.prepare('SELECT type, name, sql FROM sqlite_schema ORDER BY name').all()
    for (const { type, name, sql } of schema) {
      if (LOCAL_TABLES.test(name)) continue
      hash.update(String(sql))
      if (type !== 'table' || /^CREATE VIRTUAL/i.test(sql)) continue
      for (const row of this.#read(`SELECT * FROM ${quote(name)}`).iterate())
        hash.update(JSON.stringify(toJson(row)))
    }
    return hash.digest('hex')
  }

  #execute(
    command: Uint8Array,
    runStatement: (statement: Statement, isWrite: boolean) => Rows,
  ): Outcome {
    const { time, seed, ...script } = decodeCommand(command)
    let changes = 0
    const rows = this.#run(script, { time, seed, draws: 0 }, (statement) => {
      const { pureFunctions, isWrite } = this.#explain(statement.text)
      this.#context.pureFunctions = pureFunctions
      const result = runStatement(statement, isWrite)
      if (/^\s*CREATE\s+TABLE/i.test(statement.text)) checkNewestTable(this.#db)
      // `run` reports the count of the connection's latest INSERT, UPDATE or DELETE.
      if (isWrite && /^\s*(INSERT|REPLACE|UPDATE|DELETE|WITH)\b/i.test(statement.text))
        changes += this.#db.prepare('SELECT 1').run().changes
      return result
    })
    for (const table of this.#written) checkRowIds(this.#db, table)
    return { rows, changes }
  }

  /** Returns the rows of the last statement. */
  #run(script: Script, context: Context, runStatement: (statement: Statement) => Rows): Rows {
    const [local] = LOCAL_TABLES.exec(script.sql) ?? []
    if (local !== undefined) throw new InvalidCommandError(`${local} is not replicated`)
    this.#context = context
    this.#written.clear()
    this.#isClientRunning = true
    try {
      let rows: Rows = []
      for (const statement of splitStatements(script)) rows = runStatement(statement)
      return rows
    } finally {
      this.#isClientRunning = false
    }
  }

  /** Inspects the compiled statement, which includes its triggers and foreign key actions. */
  #explain(text: string): { pureFunctions: string[]; isWrite: boolean } {
    const pureFunctions = []
    let isWrite = false
    for (const { opcode, p2, p4, p5 } of this.#db.prepare(`EXPLAIN ${text}`).iterate()) {
      if (opcode === 'PureFunc' && p5 !== IN_CHECK) pureFunctions.push(p4.split('(')[0])
      if (opcode === 'Transaction' && p2 !== 0) isWrite = true
    }
    return { pureFunctions, isWrite }
  }

  #rowsOf({ text, values }: Statement): Rows {
    const statement = this.#read(text)
    const names = statement.columns().map(({ name }) => name)
    if (new Set(names).size < names.length)
      throw new InvalidCommandError('several columns have the same name: rename them with AS')
    if (names.length > 0) return collect(statement.iterate(values))
    statement.run(values)
    return []
  }

  /** `run` stops at the first row. A write is complete by then, but a SELECT must be materialized. */
  #discardRows({ text, values }: Statement, isWrite: boolean): Rows {
    const isSelect = !isWrite && /^\s*(SELECT|VALUES|WITH)\b/i.test(text)
    const sql = isSelect ? `WITH _raft AS MATERIALIZED (${text}) SELECT * FROM _raft` : text
    this.#read(sql).run(values)
    return []
  }

  #read(sql: string): ReturnType<Database['prepare']> {
    const statement = this.#db.prepare(sql)
    statement.setReadBigInts(true)
    // `splitStatements` checks the parameters. The binding's own checks fail without SQLite's codes.
    statement.setAllowBareNamedParameters(false)
    statement.setAllowUnknownNamedParameters(true)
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

/** Every member holds the result of a write in memory, so it must be small. */
function collect(source: Iterable<object>): Rows {
  const rows = []
  let bytes = 0
  for (const row of source) {
    const json = toJson(row)
    for (const entry of Object.entries(json)) {
      bytes += JSON.stringify(entry).length
      if (bytes > MAX_RESULT_BYTES)
        throw new InvalidCommandError(`the result exceeds ${MAX_RESULT_BYTES} bytes: add a LIMIT`)
    }
    rows.push(json)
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
