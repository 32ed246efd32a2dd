/**
 * The operator log that `@coracle/cluster` and `@coracle/backup` share.
 *
 * @packageDocumentation
 */
import { bindContext } from './async-context.ts'

/** An event for operators. The `type` and the `fields` are part of the API; the message may change. */
export interface LogEvent {
  /** `warn` and `error` may need an operator. */
  readonly level: 'info' | 'warn' | 'error'
  /** The kind of event, such as `waiting`. The README lists them. */
  readonly type: string
  readonly message: string
  /** The facts of the message, for a structured log. */
  readonly fields?: Readonly<Record<string, string | number | boolean | null>>
}

/** Called synchronously with every event. If it throws, the event goes to standard error. */
export type Log = (event: LogEvent) => void

/** The default log: prints warnings and errors to standard error. */
export function consoleLog({ level, message }: LogEvent): void {
  // eslint-disable-next-line no-console -- this function logs to the console
  if (level !== 'info') console.error(`coracle: ${message}`)
}

/**
 * A log that neither throws nor leaves a rejection behind. It reports the first failure of `log`, and
 * prints the warnings and errors that `log` has failed on. It keeps the async context of its creation.
 *
 * @internal
 */
export function guardLog(log: (event: LogEvent) => unknown): Log {
  let hasFailed = false
  const fallBack = (event: LogEvent, error: unknown): void => {
    if (!hasFailed)
      consoleLog({ level: 'error', type: 'log-failed', message: `log has thrown ${String(error)}` })
    hasFailed = true
    consoleLog(event)
  }
  return bindContext((event) => {
    try {
      const result = log(event)
      if (result instanceof Promise) result.catch((error: unknown) => fallBack(event, error))
    } catch (error) {
      fallBack(event, error)
    }
  })
}
