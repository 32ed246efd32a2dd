import type { MutationResult } from './simulate-mutant.ts'

export const TABLE_HEAD = '| id | mutation | bug | as in | violation |'

const HEAD = `${TABLE_HEAD}\n| --- | --- | --- | --- | --- |\n`

/**
 * Writes results into the table at the end of the page. Rows of other mutations stay, except for those that are
 * not in `names`, the ordered list of all mutations.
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

/** `| T5.1 | figure 8 | …` is the row of T5.1-figure-8. */
export function nameIn(row: string): string {
  const [, trap = '', words = ''] = /^\| (\S+) \| ([^|]+) \|/.exec(row) ?? []
  return `${trap}-${words.replaceAll(' ', '-')}`
}

function rowOf({ mutation, found, seeds }: MutationResult): string {
  const [trap = '', ...words] = mutation.name.split('-')
  // The seed that kills a mutant changes with the code, so the page would soon name a wrong one.
  const outcome = found?.rule ?? `survived ${seeds} seeds`
  const cells = [trap, words.join(' '), mutation.description, mutation.origin, outcome]
  // An unescaped bar would end the cell.
  return `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`
}
