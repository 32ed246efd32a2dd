/** Finds the column defaults and views of an existing database that the demo will reject. */
import { DatabaseSync } from '@photostructure/sqlite'
import { quote } from './checks.ts'
import { DATE_FUNCTIONS, REJECTED, TIME_ZONE_MODIFIER } from './functions.ts'
import { Sql } from './sql.ts'

/** Only a default that calls a function, and so has parentheses, can be rejected. */
const DEFAULTS = `SELECT t.name AS "table", c.name, c.dflt_value AS expression
  FROM sqlite_schema t, pragma_table_info(t.name) c
  WHERE t.type = 'table' AND t.rootpage > 0 AND c.dflt_value GLOB '*(*'`
const VIEWS = "SELECT name FROM sqlite_schema WHERE type = 'view'"

export function findImportWarnings(path: string): string[] {
  using db = new DatabaseSync(path, { readOnly: true })
  const sql = new Sql(db)
  const warnings: string[] = []
  const warnIfThrows = (what: string, check: () => void): void => {
    try {
      check()
    } catch (error) {
      warnings.push(`statements that use ${what} may be rejected: ${(error as Error).message}`)
    }
  }
  for (const { table, name, expression } of db.prepare(DEFAULTS).all()) {
    // A default in any kind of quotes is a string.
    if (/^("[^"]*"|'[^']*'|`[^`]*`|\[[^\]]*\])+$/.test(expression)) continue
    warnIfThrows(`the default of ${table}.${name}`, () => sql.checkDefault(table, expression))
  }
  for (const { name } of db.prepare(VIEWS).all())
    warnIfThrows(`the view ${name}`, () => checkView(sql, name))
  return warnings
}

/** Inspects the compiled view. Running it could take long, and would call nothing without rows. */
function checkView(sql: Sql, name: string): void {
  const program = sql.query({ sql: `EXPLAIN SELECT * FROM ${quote(name)}` })
  const operandsOf = (opcode: string): string[] =>
    program.filter((row) => row['opcode'] === opcode).map((row) => String(row['p4']))
  const functions = operandsOf('Function').map((call) => call.replace(/\(.*/, ''))
  const rejected = functions.find((each) => REJECTED.includes(each))
  if (rejected !== undefined) throw new Error(`${rejected}() is not allowed`)
  const modifier = operandsOf('String8').find((text) => TIME_ZONE_MODIFIER.test(text))
  if (modifier !== undefined && functions.some((each) => DATE_FUNCTIONS.includes(each)))
    throw new Error(`date functions cannot use '${modifier}': all times are UTC`)
}
