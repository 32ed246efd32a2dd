/**
 * Captures the caller's stack trace for errors raised in background loops, whose own stacks are not
 * useful.
 */
import { ClientError } from '@coracle/etcd-client'
import { TablesError } from './errors.ts'

export class CallSite {
  declare readonly stack: string

  /** Pass `isKnown: false` to skip the cost of capturing a stack. */
  constructor({ isKnown = true }: { readonly isKnown?: boolean } = {}) {
    if (isKnown) Error.captureStackTrace(this, CallSite)
    else this.stack = ''
  }

  /**
   * Returns a copy of the error with this stack. Copying is needed because many calls can share one
   * error.
   */
  claim(error: unknown): unknown {
    if (!(error instanceof TablesError || error instanceof ClientError)) return error
    const copy =
      error instanceof TablesError
        ? new TablesError(error.code, error.message, error)
        : new ClientError(error, error)
    copy.stack = `${copy.name}: ${copy.message}${this.#frames}`
    return copy
  }

  /** Appends this stack to a TablesError or ClientError. */
  extend(error: unknown): unknown {
    if (error instanceof TablesError || error instanceof ClientError)
      Reflect.set(error, 'stack', `${error.stack}${this.#frames}`)
    return error
  }

  get #frames(): string {
    return this.stack.replace(/^.*/, '')
  }
}

/** A function that users call directly. */
export type EntryPoint = (...args: never[]) => unknown

/** The stack frame that called the running entry point, as `at name (file:line:column)`. */
export function findCaller(entryPoint: EntryPoint): string {
  const { stackTraceLimit } = Error
  const trace: { stack?: unknown } = {}
  // Capture only one frame, because a full stack costs more than the nested transaction itself. Use
  // Reflect.set, because the limit is read-only with frozen intrinsics.
  Reflect.set(Error, 'stackTraceLimit', 1)
  Error.captureStackTrace(trace, entryPoint)
  Reflect.set(Error, 'stackTraceLimit', stackTraceLimit)
  return String(trace.stack).split('\n')[1]?.trim() ?? 'at an unknown location'
}
