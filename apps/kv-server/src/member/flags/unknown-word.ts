/** Error messages for arguments that are neither commands, flags nor values. */
import { splitCommand } from '../../base/arguments/split-command.ts'
import { didYouMean } from '../../base/arguments/suggestions.ts'

/** The commands that only etcdctl has. */
const OF_ETCDCTL = new Set(['check', 'downgrade', 'make-mirror'])

/** The word that was meant as a command, if any. It explains the flags around it better than they do. */
export function intendedCommand(args: readonly string[]): string | undefined {
  const { word } = splitCommand(args)
  return word === args[0] || OF_ETCDCTL.has(word) ? word : undefined
}

interface Vocabulary {
  readonly flags: readonly string[]
  /** The words that are accepted as the first argument. */
  readonly commands: readonly string[]
}

/** The error for an unexpected argument, with what to type instead. */
export function aboutWord(
  word: string,
  args: readonly string[],
  { flags, commands }: Vocabulary,
): string {
  if (word.trim() === '')
    return 'unexpected empty argument: the \\ that continues a command must end the line, without a space after it'
  // Text copied from a web page may have typographic dashes, or none.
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
  const hint = ': `coracle [flags]` starts a member, `coracle cluster` three; see coracle --help'
  return `unknown command ${word}${meant || hint}`
}
