/** Dispatches a command line to its command. */
import { ETCDCTL_COMMANDS, expand } from './base/arguments/abbreviations.ts'
import type { Run } from './base/arguments/command.ts'
import { splitCommand } from './base/arguments/split-command.ts'
import { reportUsageError } from './base/arguments/usage.ts'
import { surviveHangUp } from './base/terminal/hang-up.ts'
import { COMMAND_WORDS, COMMANDS } from './commands.ts'

/**
 * Runs a command line and resolves with the exit code. `program` is the path of the CLI's entry
 * script. `onLoaded` is called after the command's module is imported.
 */
export async function runCommand(
  args: readonly string[],
  { program, onLoaded }: { readonly program: string; readonly onLoaded?: (() => void) | undefined },
): Promise<number> {
  surviveHangUp()
  try {
    const [run, rest] = await load(args)
    onLoaded?.()
    return await run(rest, { program, commands: COMMAND_WORDS })
  } catch (error) {
    return reportUsageError(error)
  }
}

async function load(args: readonly string[]): Promise<readonly [Run, readonly string[]]> {
  const { word, rest } = splitCommand(args)
  const name = expand(word, ETCDCTL_COMMANDS)
  const isFirst = args[0] === word
  if (isFirst && name === 'help') return load([...rest, '--help'])
  if (isFirst && name === 'version') return load(['--version', ...rest])
  // Except for `save`, the `snapshot` subcommands operate on files and take etcdutl's flags.
  const isOfFiles = name === 'snapshot' && expand(splitCommand(rest).word, ['save']) !== 'save'
  const entry = isOfFiles ? undefined : COMMANDS.get(name)
  if (entry !== undefined && (isFirst || entry.mayFollowFlags))
    return [await entry.load(name), rest]
  if (args.includes('snapshot')) {
    const { runSnapshotCommand, snapshotArguments } = await import('./tools/snapshot/command.ts')
    const ofSnapshot = snapshotArguments(args)
    if (ofSnapshot !== null) return [runSnapshotCommand, ofSnapshot]
  }
  return [(await import('./member/command.ts')).runMemberCommand, args]
}
