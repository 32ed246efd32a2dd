/**
 * Tracks the `AsyncLocalStorage` instances in use. Before Node 24, every instance that has been used
 * slows down all promises of the process until it is disabled.
 */
import { AsyncLocalStorage } from 'node:async_hooks'

const used = new Set()
// oxlint-disable-next-line typescript/unbound-method -- called with the original receiver below
const { run } = AsyncLocalStorage.prototype

AsyncLocalStorage.prototype.run = function (...args) {
  used.add(this)
  return run.apply(this, args)
}

/** Disables the instances. An instance enables itself again when it is next used. */
export function disableAsyncStorage() {
  for (const storage of used) storage.disable()
  used.clear()
}
