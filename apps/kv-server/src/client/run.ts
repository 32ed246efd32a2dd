/** Parses and runs the commands that talk to a cluster. */
import { Command, Option } from 'commander'
import { splitCommand } from '../base/arguments/split-command.ts'
import { UsageError } from '../base/arguments/usage.ts'
import type { ClientCommand } from './client-command.ts'
import {
  addConnectionFlags,
  readClientOptions,
  type ConnectionFlags,
  openClient,
} from './connection.ts'
import { consoleCommand } from './console.ts'
import { del } from './del.ts'
import { du } from './du.ts'
import { describeFailure } from './failure.ts'
import { parseFlags, toggle, withVariable } from './flags.ts'
import type { Style } from './formats.ts'
import { get } from './get.ts'
import { lock } from './lock.ts'
import { memberAdd, memberList, memberPromote, memberRemove, memberUpdate } from './member.ts'
import { print, warn } from './output.ts'
import { put } from './put.ts'
import { snapshotSave } from './snapshot-save.ts'
import { status } from './status.ts'
import { watch } from './watch.ts'

const OK = 0
const FAILED = 1

const COMMANDS: ReadonlyMap<string, ClientCommand> = new Map(
  Object.entries({
    get,
    put,
    del,
    watch,
    lock,
    status,
    du,
    console: consoleCommand,
    'member list': memberList,
    'member add': memberAdd,
    'member promote': memberPromote,
    'member update': memberUpdate,
    'member remove': memberRemove,
    'snapshot save': snapshotSave,
  }),
)

/** Resolves with the exit code. Rejects with a {@link UsageError} for invalid arguments. */
export async function runClientCommand(name: string, args: readonly string[]): Promise<number> {
  const command = COMMANDS.get(name)
  if (command === undefined) return runOfGroup(name, args)
  const parser = createParser(name, command)
  if (!parseFlags(parser, args)) return OK
  const flags = parser.opts<ConnectionFlags & Style>()
  const afterDashes = args.includes('--') ? args.slice(args.indexOf('--') + 1) : []
  try {
    const clientOptions = await readClientOptions(flags)
    await using etcd = openClient(clientOptions)
    return (
      (await command.run({ etcd, clientOptions, flags, operands: parser.args, afterDashes })) ?? OK
    )
  } catch (error) {
    if (error instanceof UsageError) throw error
    // The reader has all it wants, as `head` does.
    if ((error as NodeJS.ErrnoException).code === 'EPIPE') return OK
    warn(describeFailure(error))
    return FAILED
  }
}

async function runOfGroup(group: string, args: readonly string[]): Promise<number> {
  const { word, rest } = splitCommand(args)
  if (COMMANDS.has(`${group} ${word}`)) return runClientCommand(`${group} ${word}`, rest)
  const choices = [...COMMANDS].filter(([name]) => name.startsWith(`${group} `))
  if (!args.includes('--help') && !args.includes('-h'))
    throw new UsageError(`choose one of ${choices.map(([name]) => name).join(', ')}`)
  await print(choices.map(([name, { description }]) => `coracle ${name.padEnd(16)}${description}`))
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
  // A command without formats ignores these, so that a script may pass them to all.
  if (formats.length > 0) writeOut.choices(['simple', ...formats])
  for (const option of [writeOut, hex])
    parser.addOption(withVariable(option).hideHelp(formats.length === 0))
  return addConnectionFlags(parser)
}
