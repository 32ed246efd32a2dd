/** An event for operators. The `type` is part of the API; the message may change. */
export interface LogEvent {
  /** `warn` and `error` may need an operator. */
  readonly level: 'info' | 'warn' | 'error'
  /** The kind of event, such as `waiting`. The README lists them. */
  readonly type: string
  readonly message: string
}

/** Called synchronously with every event; must not throw. */
export type Log = (event: LogEvent) => void

/** The default log: prints warnings and errors to standard error. */
export function consoleLog({ level, message }: LogEvent): void {
  // eslint-disable-next-line no-console -- this function logs to the console
  if (level !== 'info') console.error(`coracle: ${message}`)
}
