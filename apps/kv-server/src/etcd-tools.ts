/**
 * The container image links the names `etcdctl` and `etcdutl` to this program. Under these names it
 * runs only that tool's commands, and never starts a member.
 */
import { ETCDCTL_COMMANDS } from './base/arguments/abbreviations.ts'
import type { Run } from './base/arguments/command.ts'
import { splitCommand } from './base/arguments/split-command.ts'
import { UsageError } from './base/arguments/usage.ts'
import { COMMAND_WORDS } from './commands.ts'

export interface EtcdTool {
  readonly commands: readonly string[]
  /** Prints the version or the help, or rejects the command as unsupported. */
  readonly runOther: Run
}

/** Returns the tool that a program name stands for, or null for any other name. */
export function findEtcdTool(name: string): EtcdTool | null {
  if (name !== 'etcdctl' && name !== 'etcdutl') return null
  const commands =
    name === 'etcdctl'
      ? ETCDCTL_COMMANDS.filter((command) => COMMAND_WORDS.includes(command))
      : ['help', 'snapshot', 'version']
  const summary = `this ${name} is Coracle's, and its commands are ${commands.join(', ')}`
  async function runOther(args: readonly string[]): Promise<number> {
    const { word } = splitCommand(args)
    if (word === 'version' || args.includes('--version')) {
      const { formatToolVersion } = await import('./member/version.ts')
      process.stdout.write(`${formatToolVersion(name)}\n`)
    } else if (word !== '')
      throw new UsageError(`${name} ${word} is not supported, and nothing was changed: ${summary}`)
    else if (args.includes('--help') || args.includes('-h'))
      process.stdout.write(`Usage: ${name} COMMAND [--help]\n\nNote: ${summary}.\n`)
    else throw new UsageError(`a command is required: ${summary}`)
    return 0
  }
  return { commands, runOther }
}
