/** Parses a request into statements, and gives each statement its parameters. */
import { isUtf8 } from 'node:buffer'
import { InvalidCommandError } from './state-machine.ts'

/** One or more statements, and the values of their named parameters. */
export interface Script {
  readonly sql: string
  readonly params?: Readonly<Record<string, string | number | null>>
}

export interface Statement {
  readonly text: string
  /** Keyed by the parameter's name, including its prefix. */
  readonly values: Readonly<Record<string, string | number | bigint | null>>
}

/** A string, a quoted name, a comment, a parameter, a word or any other character. */
const TOKEN =
  /'[^']*'?|"[^"]*"?|`[^`]*`?|\[[^\]]*\]?|--[^\n]*|\/\*[^]*?(?:\*\/|$)|[:@$#?][\w$\P{ASCII}]+\(?|[\w$\P{ASCII}]+|[^]/gu

/** Reads the body of a request, which may start with a byte order mark. */
export function readScript(body: Uint8Array): Script {
  const script = parseScript(new TextDecoder().decode(body))
  // JSON can also contain half of a surrogate pair, as an escape sequence.
  if (!isUtf8(body) || /\p{Surrogate}/u.test(script?.sql ?? ''))
    throw new InvalidCommandError('the body is not valid UTF-8')
  if (script === undefined)
    throw new InvalidCommandError(
      'send SQL, or {"sql": "...", "params": {"name": string, number or null}}; ' +
        'send numbers beyond 2^53 or below 2^-52 as strings, and strings without NUL characters',
    )
  if (splitStatements(script).next().done)
    throw new InvalidCommandError(
      'the body has no statement; send a file with curl --data-binary, because -d joins its lines',
    )
  return script
}

/** Accepts plain SQL, or JSON with `sql` and `params`. Returns undefined for any other JSON. */
export function parseScript(text: string): Script | undefined {
  if (!text.trimStart().startsWith('{')) return { sql: text }
  try {
    const { sql, params = {} } = JSON.parse(text) as Script
    const isRecord = typeof params === 'object' && !Array.isArray(params)
    if (typeof sql === 'string' && isRecord && Object.values(params).every(isExact))
      return { sql, params }
  } catch {
    // The caller reports it.
  }
  return undefined
}

/**
 * JSON.parse rounds integers beyond 2^53. The binding truncates a string at a NUL character, and
 * rounds a positive number below 2^-52 to 0.
 */
function isExact(value: unknown): boolean {
  if (typeof value === 'string') return !/[\0\p{Surrogate}]/u.test(value)
  if (typeof value !== 'number') return value === null
  return Math.abs(value) <= Number.MAX_SAFE_INTEGER && (value <= 0 || value >= Number.EPSILON)
}

/** Also removes comments. `prepare` would silently ignore all statements but the first. */
export function* splitStatements({ sql, params = {} }: Script): Generator<Statement> {
  if (sql.includes('\0')) throw new InvalidCommandError('the SQL contains a NUL character')
  let text = ''
  let values: Record<string, Statement['values'][string]> = {}
  for (const [token] of sql.matchAll(TOKEN)) {
    if (/^[:@$#?]/.test(token)) values[token] = valueOf(token, params)
    // The statements in the body of a trigger also end with a semicolon.
    const isInTrigger = (): boolean =>
      /^\s*CREATE\s+TRIGGER/i.test(text) && !/;\s*END\s*$/i.test(text)
    if (token !== ';' || isInTrigger()) text += /^(--|\/\*)/.test(token) ? ' ' : token
    else {
      if (text.trim() !== '') yield { text, values }
      text = ''
      values = {}
    }
  }
  if (text.trim() !== '') yield { text, values }
}

function valueOf(token: string, params: Required<Script>['params']): Statement['values'][string] {
  const name = [token, token.slice(1)].find((key) => token.length > 1 && Object.hasOwn(params, key))
  // SQLite would use NULL.
  if (name === undefined) throw new InvalidCommandError(`"params" has no value for ${token}`)
  const value = params[name] ?? null
  // The binding would pass an integer beyond 2^31 as a floating-point number.
  return Number.isSafeInteger(value) ? BigInt(value as number) : value
}
