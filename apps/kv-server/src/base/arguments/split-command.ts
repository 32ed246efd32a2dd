/** The flags without a value that etcdctl takes before a command, or between its two words. */
const TOGGLES = [
  '--cluster',
  '--debug',
  '--hex',
  '--insecure-transport',
  '--insecure-skip-tls-verify',
]

/**
 * Takes out the first argument that is neither a flag nor its value; empty if there is none. So
 * `--endpoints a get` is the command `get`, and `--name get` is a member of that name.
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
