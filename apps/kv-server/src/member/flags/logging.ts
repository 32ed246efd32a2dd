/** Logging flags. */
import { LOG_LEVELS, type LogLevel } from '../../base/log/levels.ts'
import { duration, type Flag, type FlagsFor, list, oneOf, onOff, text } from './kinds.ts'

export interface LogSettings {
  readonly 'log-level': LogLevel
  /** Empty if not set. */
  readonly 'log-format': 'json' | 'console' | ''
  /** Each output is `default`, `stderr`, `stdout` or a file path. */
  readonly 'log-outputs': readonly string[]
  /** In milliseconds. */
  readonly 'warning-unary-request-duration': number
  readonly 'warning-apply-duration': number
  /** `stdout` or a file path. An empty string disables the audit log. */
  readonly 'audit-log-path': string
  readonly 'log-redaction': boolean
  /** If empty, a random secret is generated. */
  readonly 'log-redaction-secret-file': string
}

export const LOG_FLAGS: FlagsFor<LogSettings> = {
  'log-level': ignoringCase(oneOf(LOG_LEVELS, 'info', 'lowest level that is logged', 'level')),
  'log-format': ignoringCase(
    oneOf(
      ['json', 'console', ''],
      '',
      'log format (default: json; readable text on a terminal)',
      'json|console',
    ),
  ),
  'log-outputs': {
    ...list('outputs', 'stderr (the default), stdout, or paths of files'),
    default: 'default',
  },
  'warning-unary-request-duration': threshold('300ms', 'requests that take longer are logged'),
  'warning-apply-duration': threshold('100ms', 'work of the store that takes longer is logged'),
  'audit-log-path': text(
    'path',
    '',
    'file, or stdout, for a JSON line per write, login and refusal',
  ),
  'log-redaction': onOff(true, 'hash the row and index keys of tables in the logs'),
  'log-redaction-secret-file': text(
    'path',
    '',
    'secret for those hashes (default: random per start)',
  ),
}

/**
 * Older releases ignored these flags, so an invalid value uses a fallback instead of failing
 * startup.
 */
function threshold(initial: string, help: string): Flag<number> {
  const flag = duration(initial, help, { least: '1ms' })
  return { ...flag, substitute: (given) => flag.substitute?.(given) ?? initial }
}

/** As in etcd, the value is case-insensitive and an empty value selects the default. */
function ignoringCase<Value extends string>(flag: Flag<Value>): Flag<Value> {
  return { ...flag, parse: (given) => flag.parse(given.toLowerCase() || flag.default) }
}
