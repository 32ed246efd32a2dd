/**
 * `AsyncLocalStorage` context helpers. Node propagates the context to all async work that a call
 * starts, so a shared loop would leak its first caller's context (user, tenant, trace) into other
 * callers' callbacks.
 */
import { AsyncResource } from 'node:async_hooks'

/** Runs a function in a previously captured async context. */
export type InContext = <Result>(action: () => Result) => Result

/**
 * Captures the current async context. Avoids `AsyncLocalStorage.snapshot`, which is slow on Node
 * 20.
 */
export function captureContext(): InContext {
  const resource = new AsyncResource('coracle')
  return (action) => resource.runInAsyncScope(action)
}

/**
 * Runs shared background work in the async context that was active when this package was loaded.
 */
export const detached: InContext = /* @__PURE__ */ captureContext()
