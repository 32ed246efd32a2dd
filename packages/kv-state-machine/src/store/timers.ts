import { type Environment, runAfter } from '@coracle/raft-core'

/** Resolves in a later event-loop iteration, so that timers and I/O can run first. */
export function nextIteration(environment: Environment): Promise<void> {
  return new Promise((resolve) => environment.schedule(resolve))
}

/** Runs `action` once, after about `delayMs`. Returns a function that cancels the timer. */
export function after(environment: Environment, delayMs: number, action: () => void): () => void {
  return runAfter(environment, Math.max(1, Math.ceil(delayMs)), action)
}
