/** Flags and helpers shared by the `coracle backup` subcommands. */
import type {
  ArchiveOptions,
  BackupState,
  Moment,
  MomentOptions,
  SourceOptions,
} from '@coracle/backup'
import { type Command, Option } from 'commander'
import { UsageError } from '../../base/arguments/usage.ts'
import type { ProgressBar } from '../../base/terminal/status-line.ts'
import { integerOption } from '../../client/flags.ts'
import { printError } from '../../client/output.ts'
import { formatTime, parseTime } from './time.ts'

export interface BackupCommand<Flags = object> {
  readonly description: string
  addFlags(command: Command): Command
  /** Runs the command and resolves with its exit code (0 if undefined). */
  run(flags: Flags, bar: ProgressBar): Promise<number | void>
}

export interface ArchiveFlags {
  readonly encryptionKeyFile?: string
  readonly scratchDir?: string
}

export interface SourceFlags extends ArchiveFlags {
  readonly from: string
}

export interface MomentFlags extends SourceFlags {
  readonly at?: string
  readonly revision?: number
  readonly timeline?: string
}

/**
 * The clock skew tolerance for `--at`. A timestamp further in the future probably has the wrong
 * date or time zone.
 */
const FUTURE_MS = 60_000

export function addArchiveFlags(command: Command, address: 'to' | 'from'): Command {
  return command
    .requiredOption(`--${address} <archive>`, 'a directory, or s3://BUCKET/PREFIX')
    .option(
      '--encryption-key-file <file>',
      'archive encryption key; generate with `openssl rand -hex 32`',
    )
    .option('--scratch-dir <path>', 'temporary directory for full backups (default: TMPDIR)')
}

export function addMomentFlags(command: Command): Command {
  return addArchiveFlags(command, 'from')
    .addOption(
      new Option(
        '--at <time>',
        "time to restore to, such as '2026-12-24 17:59'; local time by default",
      ).conflicts('revision'),
    )
    .addOption(integerOption('revision', 'revision to restore to, instead of --at'))
    .option('--timeline <name>', 'timeline to use if several contain the recovery point')
}

export function toArchiveOptions(flags: ArchiveFlags): ArchiveOptions {
  return { keyFile: flags.encryptionKeyFile, scratch: flags.scratchDir }
}

export function toSourceOptions(flags: SourceFlags, bar: ProgressBar): SourceOptions {
  const progress: SourceOptions['progress'] = (what, totalBytes) => bar.begin(what, totalBytes)
  return { ...toArchiveOptions(flags), from: flags.from, progress }
}

/**
 * Converts the flags to recovery point options. Throws a UsageError if `--at` is invalid or in the
 * future.
 */
export function toMomentOptions(flags: MomentFlags, bar: ProgressBar): MomentOptions {
  const { revision, timeline } = flags
  const at = flags.at === undefined ? undefined : parseTime(flags.at)
  if (at !== undefined && at.getTime() > Date.now() + FUTURE_MS)
    throw new UsageError(
      `--at is in the future: ${formatTime(at)}. It is now ${formatTime(new Date())}`,
    )
  return { ...toSourceOptions(flags, bar), at, revision, timeline }
}

/** Prints the selected recovery point and any warnings. */
export function reportMoment({ moment, warnings }: Pick<BackupState, 'moment' | 'warnings'>): void {
  for (const warning of warnings) printError(`warning: ${warning}`)
  printError(`recovery point: ${formatMoment(moment)}, in timeline ${moment.timeline}`)
}

export function formatMoment({ revision, time }: Moment): string {
  return `${formatTime(time)}, revision ${revision}`
}
