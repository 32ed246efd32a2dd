/** Parses and runs client commands. */
import { Command, Option } from 'commander'
import { expand } from '../base/arguments/abbreviations.ts'
import { splitCommand } from '../base/arguments/split-command.ts'
import { UsageError } from '../base/arguments/usage.ts'
import type { ClientCommand, CommandGroup } from './client-command.ts'
import {
  addConnectionFlags,
  readClientOptions,
  type ConnectionFlags,
  openClient,
} from './connection.ts'
import { describeFailure } from './failure.ts'
import { parseFlags, toggle, withVariable } from './flags.ts'
import type { Style } from './formats.ts'
import { isBrokenPipe, print, warn } from './output.ts'

const OK = 0
const FAILED = 1

/**
 * Runs a client command and returns its exit code. Rejects with a {@link UsageError} for invalid
 * arguments.
 */
export async function runClientCommand(
  name: string,
  command: ClientCommand | CommandGroup,
  args: readonly string[],
): Promise<number> {
  if ('commands' in command) return runGroup(name, command, args)
  const parser = createParser(name, command)
  if (!parseFlags(parser, args)) return OK
  const given = parser.opts<ConnectionFlags & Style>()
  const flags = { ...given, ...(await command.prompt?.(parser.args, given)) }
  const afterDashes = args.includes('--') ? args.slice(args.indexOf('--') + 1) : []
  try {
    const allowStartingMember = command.isDiagnostic?.(flags)
    const clientOptions = { ...(await readClientOptions(flags)), allowStartingMember }
    await using etcd = openClient(clientOptions)
    return (
      (await command.run({ etcd, clientOptions, flags, operands: parser.args, afterDashes })) ?? OK
    )
  } catch (error) {
    if (error instanceof UsageError) throw error
    if (isBrokenPipe(error)) return OK
    warn(describeFailure(error))
    return FAILED
  }
}

async function runGroup(
  group: string,
  { commands }: CommandGroup,
  args: readonly string[],
): Promise<number> {
  const { word, rest } = splitCommand(args)
  const name = expand(word, Object.keys(commands))
  const choices = Object.entries(commands)
  const [, chosen] = choices.find(([each]) => each === name) ?? []
  if (chosen !== undefined) return runClientCommand(`${group} ${name}`, chosen, rest)
  if (!args.includes('--help') && !args.includes('-h'))
    throw new UsageError(`choose one of ${choices.map(([each]) => `${group} ${each}`).join(', ')}`)
  const width = Math.max(...choices.map(([each]) => each.length)) + 2
  await print(
    choices.map(
      ([each, { description }]) => `coracle ${group} ${each.padEnd(width)}${description}`,
    ),
  )
  return OK
}

function createParser(
  name: string,
  { operands, description, options = [], formats }: ClientCommand,
): Command {
  const parser = new Command(`coracle ${name}`).description(description)
  if (operands !== undefined) parser.arguments(operands)
  for (const option of options) parser.addOption(option)
  const writeOut = new Option('-w, --write-out <format>', 'output format').default('simple')
  const hex = toggle('hex', 'print keys, values and IDs in hexadecimal')
  // Every command accepts `--write-out` and `--hex`, even if it ignores them, so that scripts can
  // pass the same flags to all commands.
  if (formats.length > 0) writeOut.choices(['simple', ...formats])
  for (const option of [writeOut, hex])
    parser.addOption(withVariable(option).hideHelp(formats.length === 0))
  return addConnectionFlags(parser)
}
