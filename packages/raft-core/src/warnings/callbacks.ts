/** Keeps a failure in an application's callback from ending the process. */
import { emitWarning, type SafeWarn, type Warn } from './warnings.ts'

type Handler = (error: unknown) => void

/**
 * Handles the rejection of a callback's result. TypeScript accepts an async function wherever a
 * callback returns `void`, so any such result may be a promise.
 */
export function catchRejection(result: unknown, handle: Handler): void {
  if (typeof result === 'object' && result !== null) Promise.resolve(result).catch(handle)
}

/** Wraps a callback, so that both its exceptions and its rejections go to `handle`. */
export function guardCallback<Args extends unknown[]>(
  callback: (...args: Args) => unknown,
  handle: Handler,
): (...args: Args) => void {
  return (...args) => {
    try {
      catchRejection(callback(...args), handle)
    } catch (error) {
      handle(error)
    }
  }
}

/**
 * Wraps a callback, so that its rejection becomes a process warning. Exceptions reach the caller.
 */
export function warnOnRejection<Args extends unknown[]>(
  name: string,
  callback: (...args: Args) => unknown,
): (...args: Args) => void {
  const warn = warnOfFailure(name)
  return (...args) => catchRejection(callback(...args), warn)
}

/**
 * Sends warnings to an `onWarning` option, or emits them if it is omitted. The result never throws.
 */
export function warnThrough(onWarning: Warn | undefined): SafeWarn {
  const guarded = guardCallback(onWarning ?? emitWarning, warnOfFailure('onWarning'))
  return Object.assign(guarded, { neverThrows: true } as const)
}

/**
 * Returns a handler that emits a process warning. It reports only the first failure, because a
 * callback such as `trace` runs for every message.
 */
export function warnOfFailure(name: string): Handler {
  let hasWarned = false
  return (error) => {
    if (!hasWarned) emitWarning(`the ${name} callback failed: ${String(error)}`, 'CALLBACK_FAILED')
    hasWarned = true
  }
}
