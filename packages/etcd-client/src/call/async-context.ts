/**
 * The context of `AsyncLocalStorage`, in which a service keeps the user, the tenant or the trace of a
 * request. Node hands it on to whatever a call starts. So a loop that serves many callers would keep the
 * context of the one that happened to start it, and run the functions of all others there.
 */
import { AsyncResource } from 'node:async_hooks'

/** Runs a function, and all that it starts, in a context that was captured earlier. */
export type InContext = <Result>(action: () => Result) => Result

/** Captures the context of the caller. `AsyncLocalStorage.snapshot` is slow on Node 20. */
export function captureContext(): InContext {
  const resource = new AsyncResource('coracle')
  return (action) => resource.runInAsyncScope(action)
}

/** For work that belongs to no caller. Its context is the one in which the program loaded this package. */
export const detached: InContext = /* @__PURE__ */ captureContext()
