/** `coracle backup`: continuous backup, archive inspection and point-in-time recovery. */
import { BackupError } from '@coracle/backup'
import { Command, Option } from 'commander'
import { splitCommand } from '../../base/arguments/split-command.ts'
import { UsageError } from '../../base/arguments/usage.ts'
import { progressBar } from '../../base/terminal/status-line.ts'
import { addConnectionFlags } from '../../client/connection.ts'
import { describeFailure } from '../../client/failure.ts'
import { parseFlags } from '../../client/flags.ts'
import { print, warn } from '../../client/output.ts'
import { type BackupCommand, formatMoment } from './flags.ts'
import { full } from './full.ts'
import { list, verify } from './inspect.ts'
import { putBack } from './put-back.ts'
import { restore } from './restore.ts'
import { run } from './run.ts'

const OK = 0
const FAILED = 1

const COMMANDS = new Map<string, BackupCommand>(
  Object.entries({ run, full, list, verify, restore, 'put-back': putBack }),
)

const ABOUT_S3 = `
S3 credentials come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, a profile or an IAM role.
Other settings: AWS_REGION, AWS_ENDPOINT_URL, AWS_S3_FORCE_PATH_STYLE.`

/**
 * Runs `coracle backup` and returns its exit code. Rejects with a {@link UsageError} for invalid
 * flags.
 */
export async function runBackupCommand(words: readonly string[]): Promise<number> {
  const { word: name, rest: args } = splitCommand(words)
  if (name === '' && (args.includes('--help') || args.includes('-h'))) {
    const lines = Array.from(
      COMMANDS,
      ([each, { description }]) => `coracle backup ${each.padEnd(10)}${description}`,
    )
    await print([...lines, ABOUT_S3])
    return OK
  }
  const command = COMMANDS.get(name)
  if (command === undefined)
    throw new UsageError(`backup needs one of ${[...COMMANDS.keys()].join(', ')}; see --help`)
  const parser = command.addFlags(new Command(`coracle backup ${name}`))
  if (words[0] !== name) acceptGlobalFlags(parser)
  if (!parseFlags(parser.description(command.description).addHelpText('after', ABOUT_S3), args))
    return OK
  // Suppress the AWS SDK's Node.js deprecation warning. It concerns future SDK versions, and we
  // bundle a fixed version.
  process.env['AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED'] = 'true'
  try {
    using bar = progressBar(process.stderr)
    return (await command.run(parser.opts(), bar)) ?? OK
  } catch (error) {
    if (error instanceof UsageError) throw error
    warn([describeFailure(error), ...advise(error)].join('\n'))
    return FAILED
  }
}

/**
 * Accepts and ignores connection flags in subcommands that do not connect to a cluster. This lets
 * users alias `coracle` to `coracle --endpoints=…`.
 */
function acceptGlobalFlags(parser: Command): void {
  for (const { flags, long } of addConnectionFlags(new Command()).options)
    if (!parser.options.some((option) => option.long === long))
      parser.addOption(new Option(flags).hideHelp())
}

function* advise(error: unknown): Iterable<string> {
  if (!(error instanceof BackupError)) return
  const { code, lastWhole } = error
  if (code === 'AMBIGUOUS') yield 'Name it with --timeline. `coracle backup list` describes them.'
  if (code === 'WRONG_KEY') yield 'Check --encryption-key-file.'
  if (lastWhole === null) return
  yield `Nothing was restored. The last intact state before that point is ${formatMoment(lastWhole)}:`
  yield `  --timeline ${lastWhole.timeline} --revision ${lastWhole.revision}`
}
