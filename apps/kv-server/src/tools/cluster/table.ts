/** Renders the status table of the local cluster. */
import { colors } from '../../base/terminal/colors.ts'

export interface Row {
  readonly name: string
  readonly pid: number | null
  /** `leader`, `follower`, `no leader`, `starting`, `down`, or `running` if a login is required. */
  readonly role: string
  readonly term: number | null
  readonly revision: number | null
  readonly url: string
}

export function isServing({ role }: Row): boolean {
  return role === 'leader' || role === 'follower' || role === 'running'
}

const TITLES = ['MEMBER', 'ROLE', 'TERM', 'REVISION', 'CLIENT URL', 'PID']

export function renderTable(rows: readonly Row[]): readonly string[] {
  const cells = rows.map(({ name, role, term, revision, url, pid }) =>
    [name, role, term, revision, url, pid].map((cell) => (cell === null ? '-' : String(cell))),
  )
  const widths = TITLES.map((title, i) =>
    Math.max(title.length, ...cells.map((row) => row[i]?.length ?? 0)),
  )
  const line = (row: readonly string[]): string =>
    row
      .map((cell, i) => cell.padEnd(widths[i] ?? 0))
      .join('  ')
      .trimEnd()
  const isRunning = (row: Row): boolean => row.term !== null || isServing(row)
  return [
    `  ${colors.dim(line(TITLES))}`,
    ...rows.map((row, i) => `  ${paint(line(cells[i] ?? []), row.role, isRunning(row))}`),
  ]
}

function paint(line: string, role: string, isRunning: boolean): string {
  if (!isRunning) return colors.red(line)
  return role === 'leader' ? colors.green(line) : line
}
