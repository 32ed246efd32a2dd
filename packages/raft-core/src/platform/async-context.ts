/**
 * Helpers for running callbacks in the correct async context.
 *
 * Applications keep per-request data, such as a user id, in `AsyncLocalStorage`. Node.js passes
 * that data on to any asynchronous work that the request starts. Without these helpers, a
 * background loop would see the data of the request that happened to start the loop.
 */
import { builtinModule } from './builtin.ts'

const hooks = /* @__PURE__ */ builtinModule?.('node:async_hooks')

/**
 * Binds `action` to the current async context. A faster equivalent of `AsyncResource.bind`,
 * suitable for calling on every request.
 */
export function bindContext<Args extends unknown[], Result>(
  action: (...args: Args) => Result,
): (...args: Args) => Result {
  if (hooks === undefined) return action
  const resource = new hooks.AsyncResource('coracle')
  return (...args) => resource.runInAsyncScope(action, undefined, ...args)
}
