/** Logging flags. */
import { LOG_LEVELS, type LogLevel } from '../../base/log/levels.ts'
import { duration, type Flag, type FlagsFor, list, oneOf, onOff, text } from './kinds.ts'

export interface LogSettings {
  readonly 'log-level': LogLevel
  /** The log format. If empty, it is selected automatically. */
  readonly 'log-format': 'json' | 'console' | ''
  /** Each output is `default`, `stderr`, `stdout` or a file path. */
  readonly 'log-outputs': readonly string[]
  /** The slow request threshold, in milliseconds. */
  readonly 'warning-unary-request-duration': number
  readonly 'warning-apply-duration': number
  /** `stdout` or a file path. An empty string disables the audit log. */
  readonly 'audit-log-path': string
  readonly 'log-redaction': boolean
  /** The path of the log redaction secret. If empty, a random secret is generated. */
  readonly 'log-redaction-secret-file': string
}

export const LOG_FLAGS: FlagsFor<LogSettings> = {
  'log-level': ignoringCase(oneOf(LOG_LEVELS, 'info', 'minimum log level', 'level')),
  'log-format': ignoringCase(
    oneOf(
      ['json', 'console', ''],
      '',
      'log format (default: json; readable text on a terminal)',
      'json|console',
    ),
  ),
  'log-outputs': {
    ...list('outputs', 'log destinations: stderr, stdout or file paths; `default` means stderr'),
    default: 'default',
  },
  'warning-unary-request-duration': threshold(
    '300ms',
    'log a warning for requests slower than this',
  ),
  'warning-apply-duration': threshold(
    '100ms',
    'log a warning for store operations slower than this',
  ),
  'audit-log-path': text(
    'path',
    '',
    'audit log file, or stdout; records writes, logins and denied requests as JSON lines',
  ),
  'log-redaction': onOff(true, 'replace table row and index keys with hashes in logs'),
  'log-redaction-secret-file': text(
    'path',
    '',
    'file containing the secret for --log-redaction (default: generated at startup)',
  ),
}

function threshold(initial: string, help: string): Flag<number> {
  return duration(initial, help, { least: '1ms' })
}

/** Makes a flag's value case-insensitive, as in etcd. An empty value selects the default. */
function ignoringCase<Value extends string>(flag: Flag<Value>): Flag<Value> {
  return { ...flag, parse: (given) => flag.parse(given.toLowerCase() || flag.default) }
}
