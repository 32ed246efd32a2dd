/** `coracle du`. */
import type { Size, Usage } from '@coracle/console/api'
import { UsageError } from '../base/arguments/usage.ts'
import { nullIfUnsupported } from '../console/operations/failure.ts'
import { usage } from '../console/operations/usage.ts'
import { formatBytes, formatCount } from '../base/text/units.ts'
import type { ClientCommand } from './client-command.ts'
import { toggle, integerOption } from './flags.ts'
import { print, warn } from './output.ts'

const MAX_LIMIT = 1_000

export const du: ClientCommand<{ readonly limit: number; readonly readValues?: boolean }> = {
  operands: '[prefix]',
  description:
    'Shows storage usage under a prefix, grouped by the next path segment and sorted by size.',
  formats: ['json'],
  options: [
    integerOption('limit', 'maximum number of entries to list').default(20),
    toggle('read-values', 'compute sizes by reading every value (required for etcd)'),
  ],
  async run({ etcd, flags: { limit, readValues = false, writeOut }, operands: [prefix = ''] }) {
    if (limit < 1 || limit > MAX_LIMIT)
      throw new UsageError(`--limit must be from 1 to ${MAX_LIMIT}`)
    const found = await usage(
      { prefix, mayReadValues: readValues },
      { etcd, options: {} },
      limit,
    ).catch(nullIfUnsupported)
    if (found === null) {
      warn('this server does not report sizes. --read-values computes them by reading every value.')
      return 1
    }
    await print(writeOut === 'json' ? [JSON.stringify(found)] : formatUsage(found))
    return 0
  },
}

function* formatUsage({ total, children, rest, hasHistory }: Usage): Iterable<string> {
  const line = (cells: readonly string[], name: string): string =>
    `${cells.map((cell) => cell.padStart(10)).join(' ')}  ${name}`
  const formatCells = ({ keys, liveBytes, historyBytes }: Size): string[] => [
    formatBytes(liveBytes + historyBytes),
    formatBytes(liveBytes),
    hasHistory ? formatBytes(historyBytes) : '-',
    formatCount(keys),
  ]
  yield line(['SIZE', 'LIVE', 'HISTORY', 'KEYS'], 'PREFIX')
  for (const child of children) yield line(formatCells(child), child.key)
  if (rest !== null) yield line(formatCells(rest), '(all smaller ones)')
  yield line(formatCells(total), '(total)')
}
