/**
 * Services store per-request data, such as the user, tenant or trace, in `AsyncLocalStorage`. Node
 * propagates that context to asynchronous work, so a shared loop would inherit the context of
 * whichever caller triggered it.
 */
import { builtinModule } from './builtin.ts'

interface AsyncHooks {
  readonly AsyncResource: new (type: string) => {
    runInAsyncScope<Result>(action: () => Result): Result
  }
}

const hooks = /* @__PURE__ */ builtinModule('node:async_hooks') as AsyncHooks | undefined

/**
 * Binds `action` to the current async context. A faster equivalent of `AsyncResource.bind`,
 * suitable for calling on every request.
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
