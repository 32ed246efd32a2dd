/** Timers of the injected {@link Environment}. */
import type { Environment } from '@coracle/raft-core'

export function sleep(environment: Environment, ms: number): Promise<void> {
  return new Promise((resolve) => {
    const stop = environment.every(ms, () => {
      stop()
      resolve()
    })
  })
}

/** Resolves in a later turn of the event loop, so that pending I/O is handled first. */
export function yieldToEventLoop(environment: Environment): Promise<void> {
  return new Promise((resolve) => environment.schedule(resolve))
}
