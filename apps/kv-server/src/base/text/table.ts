/** Formats a table in etcdctl's style, with centred headers and right-aligned cells. */
export function formatTable(
  titles: readonly string[],
  rows: readonly (readonly string[])[],
): readonly string[] {
  const widths = titles.map((title, i) =>
    Math.max(title.length, ...rows.map((row) => row[i]?.length ?? 0)),
  )
  const rule = `+${widths.map((width) => '-'.repeat(width + 2)).join('+')}+`
  const line = (cells: readonly string[], fill: (cell: string, width: number) => string): string =>
    `| ${widths.map((width, i) => fill(cells[i] ?? '', width)).join(' | ')} |`
  return [
    rule,
    line(titles, (title, width) => title.padStart((width + title.length) >> 1).padEnd(width)),
    rule,
    ...rows.map((row) => line(row, (cell, width) => cell.padStart(width))),
    rule,
  ]
}
