/**
 * Replaces the SQL functions whose results would differ between members. Inspecting the statements
 * would not be enough, because column defaults, triggers and views also call functions.
 */
import { createHash } from 'node:crypto'
import { DatabaseSync, type DatabaseSyncInstance as Database } from '@photostructure/sqlite'

/** The values that the proposing member chooses for a command. */
export interface Context {
  /** An ISO timestamp in UTC. */
  readonly time: string
  readonly seed: string
  /** The number of random values that the command has used. */
  draws: number
}

type Value = string | number | bigint | Uint8Array | null

const MAX_RANDOM_BYTES = 1 << 20
const DATE_FUNCTIONS = [
  'date',
  'time',
  'datetime',
  'julianday',
  'unixepoch',
  'strftime',
  'timediff',
]
/** These depend on the history of the connection or on the build of SQLite, or leave the database. */
const REJECTED = [
  'changes',
  'total_changes',
  'last_insert_rowid',
  'load_extension',
  'fts3_tokenizer',
  'fts5_source_id',
  'sqlite_version',
  'sqlite_source_id',
  'sqlite_compileoption_get',
  'sqlite_compileoption_used',
]

/** Evaluates the built-in date functions. */
const builtIn = new DatabaseSync(':memory:', { readBigInts: true })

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
    throw new RangeError(`randomblob() returns at most ${MAX_RANDOM_BYTES} bytes`)
  })
  db.function('current_timestamp', () => context().time.slice(0, 19).replace('T', ' '))
  db.function('current_date', () => context().time.slice(0, 10))
  db.function('current_time', () => context().time.slice(11, 19))
  const options = { varargs: true, deterministic: true, useBigIntArguments: true }
  for (const name of DATE_FUNCTIONS)
    db.function(name, options, (...args: Value[]) => callDateFunction(name, args))
  for (const name of REJECTED)
    db.function(name, { varargs: true }, () => {
      throw new Error(`${name}() is not allowed, because its result could differ between members`)
    })
}

/** Date functions may be used in indexes, so they must not depend even on the command's time. */
function callDateFunction(name: string, args: readonly Value[]): Value {
  const texts = args.map((arg) => String(arg instanceof Uint8Array ? Buffer.from(arg) : arg))
  const times = name === 'timediff' ? [texts[0], texts[1]] : [texts[name === 'strftime' ? 1 : 0]]
  const usesClock = times.some((time) => time === undefined || /^subsec/i.test(time))
  if (usesClock || texts.some((text) => /^(now|localtime|utc)\b/i.test(text)))
    throw new Error(
      `${name}() cannot use the clock or the time zone: pass CURRENT_TIMESTAMP, which is in UTC`,
    )
  return builtIn.prepare(`SELECT ${name}(${args.map(() => '?').join()}) AS value`).get(...args)
    .value
}
