/** Timer helpers that use the injected {@link Environment}. */
import { type Environment, runAfter } from '@coracle/raft-core'

export function sleep(environment: Environment, ms: number): Promise<void> {
  return new Promise((resolve) => runAfter(environment, ms, resolve))
}

/** Yields to the event loop so that pending I/O can run. */
export function yieldToEventLoop(environment: Environment): Promise<void> {
  return new Promise((resolve) => environment.schedule(resolve))
}
