/** Formats results as Markdown tables for the manual. */
import { advantage, figure, ratioFigure, type Row } from './report.ts'
import { median, type Samples, summarize } from './statistics.ts'

type Cells = Readonly<Record<string, string>>

/** Returns one table for each section and set of columns, followed by the notes. */
export function markdown(rows: readonly Row[]): string {
  const tables = new Map<string, string[]>()
  for (const row of rows)
    for (const cells of tableRows(row)) {
      const names = Object.keys(cells)
      const header = `${join([row.section ?? 'benchmark', ...names])}\n|---|${'--:|'.repeat(names.length)}`
      tables.set(header, [
        ...(tables.get(header) ?? [header]),
        join([label(row), ...Object.values(cells)]),
      ])
    }
  const notes = rows.flatMap(({ what, note }) => (note ? `- ${what}: ${note}` : []))
  return [...tables.values(), notes]
    .map((lines) => lines.join('\n'))
    .join('\n\n')
    .trimEnd()
}

/** Formats a result as one line of progress output. */
export function line(row: Row): string {
  const name = row.section ? `${row.section}: ${label(row)}` : label(row)
  return join([name, ...tableRows(row).flatMap((cells) => Object.values(cells))])
}

/** Multiple ratios get a separate table, because a combined table would be too wide for a page. */
function tableRows(row: Row): readonly Cells[] {
  if ('value' in row) return [{ result: figure(row.value) }]
  const results = toCells(row.samples, (values) => withRange(values, figure))
  const ratios = toCells(row.ratios ?? {}, (values) => {
    const isWorse = advantage(Number(median(values).toFixed(2)), row.unit) < 1
    return withRange(values, ratioFigure, isWorse ? '**' : '')
  })
  return Object.keys(ratios).length > 1 ? [ratios, results] : [{ ...results, ...ratios }]
}

function toCells(samples: Samples, format: (values: readonly number[]) => string): Cells {
  return Object.fromEntries(Object.entries(samples).map(([name, values]) => [name, format(values)]))
}

function withRange(
  values: readonly number[],
  format: (value: number) => string,
  emphasis = '',
): string {
  const summary = summarize(values)
  const [min, max] = [format(summary.min), format(summary.max)]
  return `${emphasis}${format(summary.median)}${emphasis}${min === max ? '' : ` (${min}–${max})`}`
}

/** Omits the default unit, operations per second, from comparisons. */
function label(row: Row): string {
  const isImplied = row.unit === '' || (row.unit === '/s' && 'samples' in row)
  return isImplied ? row.what : `${row.what} (${row.unit})`
}

function join(cells: readonly string[]): string {
  return `| ${cells.join(' | ')} |`
}
