/** Boolean flags that etcdctl accepts before a command or subcommand. */
const TOGGLES = [
  '--cluster',
  '--debug',
  '--hex',
  '--insecure-transport',
  '--insecure-skip-tls-verify',
]

/**
 * Extracts the first positional argument, or an empty string if there is none. For example,
 * `--endpoints a get` runs the `get` command, whereas `--name get` starts a member named "get".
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
