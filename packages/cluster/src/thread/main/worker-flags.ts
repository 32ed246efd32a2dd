/**
 * Selects the Node.js flags that the worker thread inherits. By default it would inherit all of
 * them, so preloaded scripts would run twice, and `--inspect-brk` would pause it indefinitely.
 *
 * This is an allowlist, because Node.js rejects process-wide flags, such as `--max-old-space-size`,
 * in an explicit list. Those flags apply to the worker anyway.
 */

/** Per-thread flags that affect module resolution, connections, permissions or diagnostics. */
const INHERITED = [
  /^--preserve-symlinks$/,
  /^--(dns-result-order|(no-|enable-)?network-family-autoselection(-attempt-timeout)?)$/,
  /^--(tls-(min|max)-v1\.\d|tls-keylog|trace-tls|use-system-ca)$/,
  /^--((experimental-)?permission|allow-.+)$/,
  /^--(enable-source-maps|(no|trace)-(warnings|deprecation)|(disable|redirect)-warnings?)$/,
]
const PRELOAD = /^(-r|--require|--import|--(experimental-)?loader)$/
/** Without its preloaded scripts, Yarn Plug'n'Play cannot load the worker's modules. */
const PLUG_AND_PLAY = /(^|[/\\])\.pnp\.(c?js|loader\.mjs)$/

/** Filters the flags in `NODE_OPTIONS` and on the command line, in order of precedence. */
export function workerFlags(nodeOptions: string, execArgv: readonly string[]): string[] {
  const words = [...splitWords(nodeOptions), ...execArgv]
  return words.flatMap((word, at) => {
    const [flag = '', ...inline] = word.split('=')
    const name = flag.replaceAll('_', '-')
    // Neither list has positional arguments, so a word without a dash is the previous flag's value.
    const next = words.slice(at + 1, at + 2).filter((each) => !each.startsWith('-'))
    const isInherited = PRELOAD.test(name)
      ? PLUG_AND_PLAY.test(next[0] ?? inline.join('='))
      : INHERITED.some((pattern) => pattern.test(name))
    return isInherited ? [word, ...next] : []
  })
}

/** Removes the flags that the message of an `ERR_WORKER_INVALID_EXEC_ARGV` error names. */
export function withoutRejectedFlags(flags: readonly string[], message: string): string[] {
  const rejected = message.split(/[\s,]+/)
  return flags.filter((flag) => !rejected.includes(flag))
}

/** Splits at spaces outside double quotes. As in Node.js, escapes apply only inside quotes. */
function splitWords(text: string): string[] {
  return (text.match(/(?:"(?:\\.|[^"\\])*"|[^ "])+/g) ?? []).map((word) =>
    word.replaceAll(/"((?:\\.|[^"\\])*)"/g, (_, quoted: string) =>
      quoted.replaceAll(/\\(.)/g, '$1'),
    ),
  )
}
