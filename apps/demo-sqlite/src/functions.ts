/**
 * Replaces the SQL functions whose results would differ between members. Inspecting the statements
 * would not be enough, because column defaults, triggers and views also call functions.
 */
import { createHash } from 'node:crypto'
import { DatabaseSync, type DatabaseSyncInstance as Database } from '@photostructure/sqlite'
import { InvalidCommandError } from './state-machine.ts'

/** The values that the proposing member chooses for a command. */
export interface Context {
  /** An ISO timestamp in UTC. */
  readonly time: string
  readonly seed: string
  /** The number of random values that the command has used. */
  draws: number
  /** The functions that the running statement calls for an index or a generated column. */
  pureFunctions?: readonly string[]
}

type Value = string | number | bigint | Uint8Array | null

const MAX_RANDOM_BYTES = 1 << 20
export const DATE_FUNCTIONS: readonly string[] = [
  'date',
  'time',
  'datetime',
  'julianday',
  'unixepoch',
  'strftime',
  'timediff',
]
export const TIME_ZONE_MODIFIER: RegExp = /^(localtime|utc)\b/i
/** These depend on the history of the connection or on the build of SQLite, or leave the database. */
export const REJECTED: readonly string[] = [
  'changes',
  'total_changes',
  'last_insert_rowid',
  'load_extension',
  'fts3_tokenizer',
  'fts5_locale',
  'fts5_source_id',
  'sqlite_version',
  'sqlite_source_id',
  'sqlite_compileoption_get',
  'sqlite_compileoption_used',
]

/** Evaluates the built-in date functions. */
const builtIn = new DatabaseSync(':memory:', { readBigInts: true })
/** By function and number of arguments. SQLite limits that number to 1,000. */
const builtInCalls = new Map<string, ReturnType<Database['prepare']>>()

export function replaceFunctions(db: Database, context: () => Context): void {
  const randomBytes = (outputLength: number): Buffer => {
    const current = context()
    return createHash('shake256', { outputLength })
      .update(`${current.seed} ${current.draws++}`)
      .digest()
  }
  db.function('random', () => randomBytes(8).readBigInt64BE())
  db.function('randomblob', (size: Value) => {
    if (Number(size) <= MAX_RANDOM_BYTES) return randomBytes(Math.max(1, Math.floor(Number(size))))
    throw new InvalidCommandError(`randomblob() returns at most ${MAX_RANDOM_BYTES} bytes`)
  })
  db.function('current_timestamp', () => context().time.slice(0, 19).replace('T', ' '))
  db.function('current_date', () => context().time.slice(0, 10))
  db.function('current_time', () => context().time.slice(11, 19))
  const options = { varargs: true, deterministic: true, useBigIntArguments: true }
  for (const name of DATE_FUNCTIONS)
    db.function(name, options, (...args: Value[]) => callDateFunction(name, args, context()))
  for (const name of REJECTED) {
    const reject = (): never => {
      throw new InvalidCommandError(
        `${name}() is not allowed, because its result could differ between members`,
      )
    }
    // `varargs` would not replace the function of an extension that has a fixed number of arguments.
    for (const value of [0, 1, 2])
      db.function(name, Object.defineProperty(reject, 'length', { value }))
  }
}

/** Replaces each way to ask for the current time with the command's time. */
function callDateFunction(name: string, args: Value[], context: Context): Value {
  const timeAt = name === 'strftime' ? 1 : 0
  const modifiersAt = name === 'timediff' ? 2 : timeAt + 1
  if (args.length === timeAt) args.push('now')
  // SQLite also reads blobs as text, up to the first NUL character.
  const texts = args.map((arg) => String(arg instanceof Uint8Array ? Buffer.from(arg) : arg))
  for (const [at, text] of texts.entries()) {
    if (at >= modifiersAt && TIME_ZONE_MODIFIER.test(text))
      throw new InvalidCommandError(
        `${name}() cannot use the member's time zone: all times are UTC`,
      )
    if (at < timeAt || at >= modifiersAt || !/^(now|subsec|subsecond)(\0|$)/i.test(text)) continue
    // An index entry that depends on the time cannot be found again, which corrupts the database.
    if (context.pureFunctions?.includes(name))
      throw new InvalidCommandError(
        `an index or a generated column uses ${name}(), so it cannot take 'now' here: pass CURRENT_TIMESTAMP`,
      )
    args[at] = context.time
    if (/^subsec/i.test(text) && name !== 'timediff') args.push('subsec')
  }
  const sql = `SELECT ${name}(${args.map(() => '?').join()}) AS value`
  const statement = builtInCalls.get(sql) ?? builtIn.prepare(sql)
  builtInCalls.set(sql, statement)
  return statement.get(...args).value
}
