/** Runs the command of a command line: a member, a local cluster, a migration, a repair or a snapshot command. */
import { isatty } from 'node:tty'
import { dataDirOf, resolveConfig } from '../config/config.ts'
import { isInitialized } from '../data-dir/identity.ts'
import { parseCommandLine } from '../flags/parse.ts'
import { withPorts } from '../listen/any-port.ts'
import { openLog } from '../log/log.ts'
import { runMember } from '../start/run-member.ts'
import { ConfigFileError, UsageError } from './usage.ts'
import { VERSION_TEXT } from './version.ts'

const OK = 0
const FAILED = 1
const BAD_USAGE = 2

/** Resolves with the exit code. `program` is the path of the main program, which starts a member. */
export async function runCommand(
  args: readonly string[],
  { program }: { readonly program: string },
): Promise<number> {
  try {
    const [word, ...rest] = args
    if (word === 'help') return await runCommand([...rest, '--help'], { program })
    if (word === 'cluster') {
      const { runLocalCluster } = await import('../launcher/command.ts')
      return await runLocalCluster(rest, { program })
    }
    if (word === 'migrate') {
      const { runMigrateCommand } = await import('../migration/command.ts')
      return await runMigrateCommand(rest)
    }
    if (word === 'repair') {
      const { runRepairCommand } = await import('../repair/command.ts')
      return await runRepairCommand(rest)
    }
    if (args.includes('snapshot')) {
      const { runSnapshotCommand, snapshotArguments } = await import('../snapshots/command.ts')
      const ofSnapshot = snapshotArguments(args)
      if (ofSnapshot !== null) return await runSnapshotCommand(ofSnapshot)
    }
    return await runMemberCommand(word === 'version' ? ['--version', ...rest] : args)
  } catch (error) {
    if (!(error instanceof UsageError)) throw error
    process.stderr.write(`coracle: ${error.message}\n`)
    return error instanceof ConfigFileError ? FAILED : BAD_USAGE
  }
}

async function runMemberCommand(args: readonly string[]): Promise<number> {
  const asked = parseCommandLine(args, process.env, { isTerminal: isatty(1) })
  if (asked.type !== 'run') {
    process.stdout.write(`${asked.type === 'help' ? asked.text : VERSION_TEXT}\n`)
    return OK
  }
  const settings = await withPorts(asked.settings)
  const config = resolveConfig(settings, { isInitialized: isInitialized(dataDirOf(settings)) })
  const { log, flush, tell } = openLog({
    level: settings['log-level'],
    format: settings['log-format'],
    outputs: settings['log-outputs'],
  })
  process.once('exit', flush)
  tell(`Starting a member, with its data in ${config.dataDir} ...\n`)
  return runMember(config, { log, tell, warnings: [...asked.warnings, ...config.remarks] })
}
