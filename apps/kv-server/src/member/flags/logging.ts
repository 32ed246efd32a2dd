/** Flags of the log. */
import { LOG_LEVELS, type LogLevel } from '../../base/log/levels.ts'
import { type Flag, type FlagsFor, list, oneOf } from './kinds.ts'

export interface LogSettings {
  readonly 'log-level': LogLevel
  /** Empty: not set. */
  readonly 'log-format': 'json' | 'console' | ''
  /** `default` and `stderr`, `stdout`, or paths of files. */
  readonly 'log-outputs': readonly string[]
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
}

/** As in etcd: case does not matter, and an empty value is the default. */
function ignoringCase<Value extends string>(flag: Flag<Value>): Flag<Value> {
  return { ...flag, parse: (given) => flag.parse(given.toLowerCase() || flag.default) }
}
