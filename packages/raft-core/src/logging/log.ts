/**
 * Logging types and helpers shared by `@coracle/cluster` and `@coracle/backup`.
 *
 * @packageDocumentation
 */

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
