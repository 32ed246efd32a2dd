/** Boolean flags that etcdctl accepts before a command or subcommand. */
const TOGGLES = [
  '--cluster',
  '--debug',
  '--hex',
  '--insecure-transport',
  '--insecure-skip-tls-verify',
]

/**
 * Splits the arguments into the command name and the remaining arguments. The command name is the
 * first positional argument, or an empty string if there is none. Flag values are skipped: the
 * command in `--endpoints a get` is `get`, but `--name get` has no command.
 */
export function splitCommand(args: readonly string[]): {
  readonly word: string
  readonly rest: readonly string[]
} {
  const at = args.findIndex((arg, i) => !arg.startsWith('-') && !takesValue(args[i - 1] ?? ''))
  return { word: args[at] ?? '', rest: args.filter((_, i) => i !== at) }
}

function takesValue(arg: string): boolean {
  return (
    /^-[^=]+$/.test(arg) && !TOGGLES.includes(arg) && !/^-w(?:json|table|fields|simple)$/.test(arg)
  )
}
