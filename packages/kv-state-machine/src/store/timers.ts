import type { Environment } from '@coracle/raft-core'
import { runAfter } from '@coracle/raft-core/internal'

/** Runs `action` once, after about `delayMs`. Returns a function that cancels the timer. */
export function after(environment: Environment, delayMs: number, action: () => void): () => void {
  return runAfter(environment, Math.max(1, Math.ceil(delayMs)), action)
}
