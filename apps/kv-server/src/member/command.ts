/** `coracle [flags]`: runs a member, or prints the help or the version. */
import { isatty } from 'node:tty'
import type { CommandContext } from '../base/arguments/command.ts'
import { openLog } from '../base/log/log.ts'
import { resolveDataDir, resolveConfig } from './config/config.ts'
import { isInitialized } from './data-dir/identity.ts'
import { parseCommandLine } from './flags/parse.ts'
import { withPorts } from './listen/any-port.ts'
import { withDualStack } from './listen/dual-stack.ts'
import { runMember } from './start/run-member.ts'
import { VERSION_TEXT } from './version.ts'

/** Runs the server command and returns its exit code. */
export async function runMemberCommand(
  args: readonly string[],
  { commands }: CommandContext,
): Promise<number> {
  const parsed = parseCommandLine(args, process.env, { isTerminal: isatty(1), commands })
  if (parsed.type !== 'run') {
    process.stdout.write(`${parsed.type === 'help' ? parsed.text : VERSION_TEXT}\n`)
    return 0
  }
  const settings = await withPorts(parsed.settings)
  const config = resolveConfig(settings, { isInitialized: isInitialized(resolveDataDir(settings)) })
  const { log, settle, flush, printHint } = openLog({
    level: settings['log-level'],
    format: settings['log-format'],
    outputs: settings['log-outputs'],
  })
  process.once('exit', flush)
  printHint(`Starting a member, with its data in ${config.dataDir} ...\n`)
  const warnings = [...parsed.warnings, ...config.warnings]
  const exitCode = await runMember(await withDualStack(config), { log, printHint, warnings })
  await settle()
  return exitCode
}
