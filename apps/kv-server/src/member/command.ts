/** `coracle [flags]`: runs a member, or prints the help or the version. */
import { isatty } from 'node:tty'
import type { CommandContext } from '../base/arguments/command.ts'
import { openLog } from '../base/log/log.ts'
import { resolveDataDir, resolveConfig } from './config/config.ts'
import { isInitialized } from './data-dir/identity.ts'
import { parseCommandLine } from './flags/parse.ts'
import { withPorts } from './listen/any-port.ts'
import { runMember } from './start/run-member.ts'
import { VERSION_TEXT } from './version.ts'

/** Resolves with the exit code. */
export async function runMemberCommand(
  args: readonly string[],
  { commands }: CommandContext,
): Promise<number> {
  const asked = parseCommandLine(args, process.env, { isTerminal: isatty(1), commands })
  if (asked.type !== 'run') {
    process.stdout.write(`${asked.type === 'help' ? asked.text : VERSION_TEXT}\n`)
    return 0
  }
  const settings = await withPorts(asked.settings)
  const config = resolveConfig(settings, { isInitialized: isInitialized(resolveDataDir(settings)) })
  const { log, settle, flush, tell } = openLog({
    level: settings['log-level'],
    format: settings['log-format'],
    outputs: settings['log-outputs'],
  })
  process.once('exit', flush)
  tell(`Starting a member, with its data in ${config.dataDir} ...\n`)
  const warnings = [...asked.warnings, ...config.remarks]
  const exitCode = await runMember(config, { log, tell, warnings })
  await settle()
  return exitCode
}
