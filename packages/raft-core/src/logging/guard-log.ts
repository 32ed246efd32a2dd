import { bindContext } from '../platform/async-context.ts'
import { consoleLog, type Log, type LogEvent } from './log.ts'

/**
 * Wraps a logger so that it never throws or causes an unhandled rejection. If the logger fails,
 * warnings and errors are printed to the console instead. The first logger failure is printed too.
 * The logger runs in the async context of the `guardLog` call.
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
