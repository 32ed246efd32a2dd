/** etcdctl-style flag parsing, built on commander. */
import { type Command, CommanderError, InvalidArgumentError, Option } from 'commander'
import { toUsageError, UsageError } from '../base/arguments/usage.ts'
import { parseDuration } from '../base/text/duration.ts'

const BOOLEAN = ' [boolean]'

/**
 * Defines a boolean flag: `--name`, `--name=true` or `--name=false`, with an optional short form.
 */
export function toggle(name: string, description: string, letter?: string): Option {
  const option = new Option(`${letter ? `-${letter}, ` : ''}--${name}${BOOLEAN}`, description)
  // Prevent commander from treating `--no-password` as the negation of `--password`.
  option.negate = false
  return option.argParser((text) => {
    if (/^(?:1|t|true)$/i.test(text)) return true
    if (/^(?:0|f|false)$/i.test(text)) return false
    throw new InvalidArgumentError('It must be true or false.')
  })
}

export function integerOption(name: string, description: string): Option {
  return new Option(`--${name} <number>`, description).argParser((text) => {
    if (/^\d+$/.test(text) && Number.isSafeInteger(Number(text))) return Number(text)
    throw new InvalidArgumentError('It must be a whole number.')
  })
}

/** Defines a duration flag, parsed to milliseconds. */
export function duration(name: string, description: string, initial: string): Option {
  return new Option(`--${name} <duration>`, description)
    .default(parseDuration(initial), initial)
    .argParser((text) => {
      const ms = parseDuration(text)
      if (ms !== null && ms > 0) return ms
      throw new InvalidArgumentError('It must be a positive duration, such as 5s or 500ms.')
    })
}

/** Defines an enum flag that accepts the keys of `values`, case-insensitively. */
export function named(
  name: string,
  description: string,
  values: Readonly<Record<string, number>>,
): Option {
  const names = Object.keys(values).join(', ')
  return new Option(`--${name} <name>`, `${description}: ${names}`).argParser((text) => {
    const value = values[text.toUpperCase()]
    if (value === undefined) throw new InvalidArgumentError(`It must be one of ${names}.`)
    return value
  })
}

export function consistency(): Option {
  return new Option(
    '--consistency <level>',
    'linearizable (l), or serializable (s), which needs no quorum but may be stale',
  )
    .choices(['l', 's'])
    .default('l')
}

/**
 * Binds a flag to its environment variable, such as `ETCDCTL_DIAL_TIMEOUT`. Empty variables are
 * ignored.
 */
export function withVariable(option: Option): Option {
  const name = toVariableName(option.name())
  return process.env[name] ? option.env(name) : option
}

export function toVariableName(flag: string): string {
  return `ETCDCTL_${flag.toUpperCase().replaceAll('-', '_')}`
}

/**
 * Parses the flags of a command and its subcommands. Returns false if help was printed. Throws a
 * UsageError for invalid arguments, which suggests one of `commands` for a wrong subcommand.
 */
export function parseFlags(
  command: Command,
  args: readonly string[],
  commands: readonly string[] = [],
): boolean {
  const parsers = [command, ...command.commands]
  const options = parsers.flatMap((parser) => parser.options)
  const toggles = options.filter(({ flags }) => flags.endsWith(BOOLEAN))
  const end = args.includes('--') ? args.indexOf('--') : args.length
  // Normalise the arguments. Otherwise commander consumes the argument after a boolean flag, and
  // parses `-w=json` as the value `=json`.
  const explicit = (arg: string): string => {
    const given = toggles.find(({ long, short }) => arg === long || arg === short)
    return given ? `${given.long}=true` : arg.replace(/^(-\w)=(?=.)/, '$1')
  }
  for (const parser of parsers)
    parser
      .configureHelp({ helpWidth: 120, optionTerm: ({ flags }) => flags.replace(BOOLEAN, '') })
      .configureOutput({ writeErr: () => {} })
      .exitOverride()
  try {
    command.parse([...args.slice(0, end).map(explicit), ...args.slice(end)], { from: 'user' })
    return true
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error
    if (error.exitCode === 0) return false
    if (error.code === 'commander.help')
      throw new UsageError(`${command.name()} needs a command: ${commands.join(', ')}; see --help`)
    const flags = options.map((option) => option.name())
    throw toUsageError(error.message.replaceAll(BOOLEAN, ''), { flags, commands })
  }
}
