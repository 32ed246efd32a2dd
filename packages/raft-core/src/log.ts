/**
 * Logging types and helpers shared by `@coracle/cluster` and `@coracle/backup`.
 *
 * @packageDocumentation
 */
import { bindContext } from './async-context.ts'

/** A log event. `type` and `fields` are stable, but `message` may change between releases. */
export interface LogEvent {
  /** The severity. `warn` and `error` events may require operator action. */
  readonly level: 'info' | 'warn' | 'error'
  /** The event type, such as `waiting`. The README of `@coracle/cluster` lists the types. */
  readonly type: string
  readonly message: string
  /** Event details as key-value pairs, for structured logging. */
  readonly fields?: Readonly<Record<string, string | number | boolean | null>>
}

/**
 * A logging callback, called synchronously for every event. If the callback throws, warnings and
 * errors are printed to standard error instead.
 */
export type Log = (event: LogEvent) => void

/** The default logger, which prints warnings and errors to standard error. */
export function consoleLog({ level, message }: LogEvent): void {
  // eslint-disable-next-line no-console -- this function logs to the console
  if (level !== 'info') console.error(`coracle: ${message}`)
}

/**
 * Wraps a logger so that it never throws or causes an unhandled rejection. If the logger fails,
 * warnings and errors are printed to the console instead. The first logger failure is printed too.
 * The logger runs in the async context of the `guardLog` call.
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
