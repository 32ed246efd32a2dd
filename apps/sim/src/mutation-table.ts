import type { MutationResult } from './simulate-mutant.ts'

export const TABLE_HEAD = '| id | mutation | bug | as in | violation |'

const HEAD = `${TABLE_HEAD}\n| --- | --- | --- | --- | --- |\n`

/**
 * Merges mutation test results into the Markdown table at the end of `page`. The `names` list
 * determines which mutations appear, and in what order.
 */
export function withRows(
  page: string,
  results: readonly MutationResult[],
  names: readonly string[],
): string {
  const [before = '', after = ''] = page.split(TABLE_HEAD)
  const rows = new Map<string, string>()
  for (const row of after.split('\n').filter((line) => /^\| [A-Z]\d/.test(line)))
    rows.set(nameIn(row), row)
  for (const result of results) rows.set(result.mutation.name, rowOf(result))
  return `${before}${HEAD}${names.flatMap((name) => rows.get(name) ?? []).join('\n')}\n`
}

/**
 * Extracts the mutation name from a row. For example, `| T5.1 | figure 8 | …` gives
 * `T5.1-figure-8`.
 */
export function nameIn(row: string): string {
  const [, id = '', words = ''] = /^\| (\S+) \| ([^|]+) \|/.exec(row) ?? []
  return `${id}-${words.replaceAll(' ', '-')}`
}

function rowOf({ mutation, found, seeds }: MutationResult): string {
  const [id = '', ...words] = mutation.name.split('-')
  // The table does not list the failing seed, because that seed changes whenever the code changes.
  const outcome = found?.rule ?? `survived ${seeds} seeds`
  const cells = [id, words.join(' '), mutation.description, mutation.origin, outcome]
  // Escape pipes, which delimit table cells.
  return `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`
}
