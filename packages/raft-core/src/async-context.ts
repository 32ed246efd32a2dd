/**
 * The context of `AsyncLocalStorage`, in which a service keeps the user, the tenant or the trace of a
 * request. Node hands it on to whatever a call starts. So a loop that serves many callers would have the
 * context of the one that happened to wake it.
 */
import { builtinModule } from './builtin.ts'

interface AsyncHooks {
  readonly AsyncResource: new (type: string) => {
    runInAsyncScope<Result>(action: () => Result): Result
  }
}

const hooks = /* @__PURE__ */ builtinModule('node:async_hooks') as AsyncHooks | undefined

/**
 * Makes `action`, and all that it starts, run in the present context, whoever calls it.
 * `AsyncResource.bind` does the same, but is too slow for every request.
 *
 * @internal
 */
export function bindContext<Args extends unknown[], Result>(
  action: (...args: Args) => Result,
): (...args: Args) => Result {
  if (hooks === undefined) return action
  const resource = new hooks.AsyncResource('coracle')
  return (...args) => resource.runInAsyncScope(() => action(...args))
}
