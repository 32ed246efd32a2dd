/** `coracle backup list` and `coracle backup verify`. */
import {
  type ArchiveReport,
  listBackups,
  type TimelineReport,
  verifyBackups,
} from '@coracle/backup'
import { type Command, Option } from 'commander'
import { formatBytes, formatCount } from '../../base/text/units.ts'
import { printError, printIgnoringEpipe } from '../../client/output.ts'
import {
  addArchiveFlags,
  type BackupCommand,
  formatMoment,
  type SourceFlags,
  toSourceOptions,
} from './flags.ts'
import { period } from './period.ts'

interface Flags extends SourceFlags {
  readonly writeOut: 'simple' | 'json'
}

export const list: BackupCommand<Flags> = {
  description: 'Lists the restorable times and revisions, based on file names only.',
  addFlags,
  async run(flags, bar) {
    await printReport(await listBackups(toSourceOptions(flags, bar)), flags)
  },
}

export const verify: BackupCommand<Flags & { readonly maxAge?: number }> = {
  description: 'Verifies the archive by test-restoring every file. Exits with 1 on any problem.',
  addFlags: (command) =>
    addFlags(command).addOption(
      period('max-age', 'also fail if the backup is older than this, such as 10m'),
    ),
  async run(flags, bar) {
    const report = await verifyBackups({ ...toSourceOptions(flags, bar), maxAgeMs: flags.maxAge })
    bar[Symbol.dispose]()
    await printReport(report, flags)
    if (report.problems.length > 0) return 1
    printError('all files are intact')
    return 0
  },
}

function addFlags(command: Command): Command {
  return addArchiveFlags(command, 'from').addOption(
    new Option('-w, --write-out <format>', 'output format')
      .choices(['simple', 'json'])
      .default('simple'),
  )
}

async function printReport(report: ArchiveReport, { writeOut }: Flags): Promise<void> {
  if (writeOut === 'json') return await printIgnoringEpipe([JSON.stringify(report)])
  await printIgnoringEpipe(
    report.timelines.flatMap((timeline) => Array.from(formatTimeline(timeline))),
  )
  for (const problem of report.problems) printError(problem)
}

function* formatTimeline(timeline: TimelineReport): Iterable<string> {
  const { name, parent, spans, fullBackups, files, bytes } = timeline
  yield `timeline ${name}: ${formatBytes(bytes)}, files: ${formatCount(files)}, full backups: ${fullBackups}`
  if (parent !== null) yield `  after revision ${parent.revision} of ${parent.timeline}`
  for (const [at, { first, last }] of spans.entries()) {
    if (at > 0) yield '  GAP: nothing in between can be restored'
    yield `  from ${formatMoment(first)}`
    yield `  to   ${formatMoment(last)}`
  }
}
