import { setTimeout } from 'node:timers/promises'

/** A generous limit that allows for elections, heap snapshots and an overloaded machine. */
export const STALL_LIMIT_MS = 600_000

/** Retries until the operation succeeds or the stall limit passes. */
export async function retry<Result>(
  description: string,
  operation: () => Promise<Result>,
  onFailure?: (error: unknown) => void,
): Promise<Result> {
  const deadline = performance.now() + STALL_LIMIT_MS
  for (;;) {
    try {
      return await operation()
    } catch (cause) {
      if (performance.now() > deadline) throw new Error(`cannot ${description}`, { cause })
      onFailure?.(cause)
    }
    await setTimeout(500)
  }
}
