/** Command-line and configuration errors. Each message is a single line. */
import { didYouMean } from './suggestions.ts'

const FAILED = 1
const BAD_USAGE = 2

/** An invalid flag or environment variable, or an invalid combination of settings. */
export class UsageError extends Error {
  override readonly name: string = 'UsageError'
}

/** A configuration file that is unreadable or invalid. */
export class ConfigFileError extends UsageError {
  override readonly name = 'ConfigFileError'
}

/** Prints a {@link UsageError} and returns its exit code. Rethrows all other errors. */
export function reportUsageError(error: unknown): number {
  if (!(error instanceof UsageError)) throw error
  process.stderr.write(`coracle: ${error.message}\n`)
  return error instanceof ConfigFileError ? FAILED : BAD_USAGE
}

/** Converts a commander error to a `UsageError` that suggests the closest flag or command. */
export function toUsageError(
  error: unknown,
  {
    flags,
    commands = [],
  }: { readonly flags: readonly string[]; readonly commands?: readonly string[] },
): UsageError {
  const message = firstLine(error)
  const [, kind, unknown = ''] = /^unknown (option|command) '-*([^'=]+)/.exec(message) ?? []
  if (kind === undefined) return new UsageError(message)
  const meant =
    kind === 'command'
      ? didYouMean(unknown, commands)
      : didYouMean(unknown, flags, (flag) => `--${flag}`)
  // Redact the flag's value if it may be a password, as in `--pasword=…` or `-uname:…`. Error
  // messages often end up in logs.
  const mayBeSecret = /user|pas|token/.test(unknown + meant) || unknown.includes(':')
  const shown = mayBeSecret ? message.replace(/([=:]).*/s, "$1***'") : message
  return new UsageError(shown + (meant || ', see --help'))
}

export function firstLine(error: unknown): string {
  const message = error instanceof Error ? error.message : String(error)
  return (message.split('\n')[0] ?? '').replace(/^error: /, '')
}
