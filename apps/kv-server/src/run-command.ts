/** Dispatches a command line to its command. */
import { ETCDCTL_COMMANDS, expand } from './base/arguments/abbreviations.ts'
import type { Run } from './base/arguments/command.ts'
import { splitCommand } from './base/arguments/split-command.ts'
import { reportUsageError } from './base/arguments/usage.ts'
import { surviveHangUp } from './base/terminal/hang-up.ts'
import { COMMAND_WORDS, COMMANDS } from './commands.ts'
import { type EtcdTool, findEtcdTool } from './etcd-tools.ts'

interface Invocation {
  /** The path of the CLI's entry script. */
  readonly program: string
  /** The name under which the program was called. */
  readonly name?: string
  /** Called after the command's module is imported. */
  readonly onLoaded?: (() => void) | undefined
}

/** Runs a command line and resolves with the exit code. */
export async function runCommand(
  args: readonly string[],
  { program, name = 'coracle', onLoaded }: Invocation,
): Promise<number> {
  surviveHangUp()
  try {
    const [run, rest] = await load(args, findEtcdTool(name))
    onLoaded?.()
    return await run(rest, { program, commands: COMMAND_WORDS })
  } catch (error) {
    return reportUsageError(error)
  }
}

async function load(
  args: readonly string[],
  tool: EtcdTool | null,
): Promise<readonly [Run, readonly string[]]> {
  const { word, rest } = splitCommand(args)
  const name = expand(word, ETCDCTL_COMMANDS)
  const isFirst = args[0] === word
  if (isFirst && name === 'help') return load([...rest, '--help'], tool)
  if (isFirst && name === 'version') return load(['--version', ...rest], tool)
  // Except for `save`, the `snapshot` subcommands operate on files and take etcdutl's flags.
  const isOfFiles = name === 'snapshot' && expand(splitCommand(rest).word, ['save']) !== 'save'
  const isExcluded = tool?.commands.includes(name) === false
  const entry = isOfFiles || isExcluded ? undefined : COMMANDS.get(name)
  if (entry !== undefined && (isFirst || entry.mayFollowFlags))
    return [await entry.load(name), rest]
  if (args.includes('snapshot')) {
    const { runSnapshotCommand, snapshotArguments } = await import('./tools/snapshot/command.ts')
    const ofSnapshot = snapshotArguments(args)
    if (ofSnapshot !== null) return [runSnapshotCommand, ofSnapshot]
  }
  return [tool?.runOther ?? (await import('./member/command.ts')).runMemberCommand, args]
}
