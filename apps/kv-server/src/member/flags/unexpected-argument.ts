/** Error messages for unexpected positional arguments. */
import { splitCommand } from '../../base/arguments/split-command.ts'
import { didYouMean } from '../../base/arguments/suggestions.ts'

/** etcdctl commands that Coracle does not implement. */
const OF_ETCDCTL = new Set(['check', 'downgrade', 'make-mirror'])

/**
 * Returns the argument that the user probably meant as a command. For `coracle gte --prefix`,
 * "unknown command" is a more useful error than "unknown flag".
 */
export function intendedCommand(args: readonly string[]): string | undefined {
  const { word } = splitCommand(args)
  return word === args[0] || OF_ETCDCTL.has(word) ? word : undefined
}

interface Vocabulary {
  readonly flags: readonly string[]
  /** Valid command names. */
  readonly commands: readonly string[]
}

/** Builds the error message for an unexpected argument, including a suggested correction. */
export function explainArgument(
  word: string,
  args: readonly string[],
  { flags, commands }: Vocabulary,
): string {
  if (word.trim() === '')
    return 'unexpected empty argument: the \\ that continues a command must end the line, without a space after it'
  // Flags pasted from a web page may have typographic or missing dashes.
  const [, dashes = '', name = '', value = ''] =
    /^([-\u2010-\u2015]*)([^=]*)(.*)$/s.exec(word) ?? []
  if (dashes !== '' || value !== '' || flags.includes(name)) {
    const meant = didYouMean(name, flags, (flag) => `--${flag}${value}`)
    if (meant !== '') return `${word} is not a flag${meant}`
  }
  const isFirst = args[0] === word
  if (!isFirst && commands.includes(word)) return `${word} must come first: coracle ${word} ...`
  if (OF_ETCDCTL.has(word))
    return `${word} is a command of etcdctl: etcdctl --endpoints=localhost:2379 ${word} ...`
  if (!isFirst) return `unexpected argument ${word}: quote values with spaces`
  const meant = didYouMean(word, commands, (command) => `coracle ${command}`)
  const hint =
    ': `coracle [flags]` starts a member, and `coracle cluster` starts a local cluster; see coracle --help'
  return `unknown command ${word}${meant || hint}`
}
