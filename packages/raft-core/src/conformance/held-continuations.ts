import { runAfter, systemEnvironment } from '../platform/environment.ts'

/** A correct state machine may make its next call wait for the continuations, for example in a queue. */
const MAX_HOLD_MS = 200

/**
 * Runs `work`, and delays whatever follows its `await` expressions and `then` calls until `release`.
 * Asynchronous work then loses a race that it would almost always win. `Promise.prototype` is changed
 * only while `work` runs synchronously, so no other code is affected.
 */
export function holdContinuations<Value>(work: () => Value): { value: Value; release(): void } {
  let open = (): void => {}
  const opened = new Promise<void>((resolve) => (open = resolve))
  const { prototype } = Promise
  const { constructor, then } = prototype
  function heldThen(this: Promise<unknown>, ...handlers: Parameters<typeof then>): unknown {
    const wait = (): Promise<unknown> => opened.then(() => this)
    return then.apply(then.call(this, wait, wait), handlers)
  }
  const stopTimer = runAfter(systemEnvironment(), MAX_HOLD_MS, open)
  const release = (): void => {
    stopTimer()
    open()
  }
  // `await` calls `then` only on a promise whose constructor is not `Promise`.
  Reflect.set(prototype, 'constructor', undefined)
  Reflect.set(prototype, 'then', heldThen)
  try {
    return { value: work(), release }
  } finally {
    Reflect.set(prototype, 'constructor', constructor)
    Reflect.set(prototype, 'then', then)
  }
}
