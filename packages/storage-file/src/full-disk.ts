import { setTimeout } from 'node:timers/promises'

/** Lets writes wait while the disk is full, instead of failing. To a node, the disk is stalled then. */
export interface WaitForSpace {
  /** Called when a write begins to wait. The returned function is called when it no longer does. */
  onFull(error: unknown): () => void
  /** Ends the waiting: the writes fail. Abort it before the node is disposed. */
  readonly signal: AbortSignal
  /** The time between two attempts, in milliseconds. Default 500. */
  readonly retryMs?: number
}

/**
 * Repeats `work` while it fails for lack of space. It must not repeat an fsync of the same data: after
 * a failed one, the system may have dropped it.
 */
export async function whenThereIsSpace<Result>(
  waiting: WaitForSpace | undefined,
  work: () => Promise<Result>,
): Promise<Result> {
  let end: (() => void) | undefined
  try {
    for (;;) {
      try {
        return await work()
      } catch (error) {
        if (waiting === undefined || !isFull(error)) throw error
        const { retryMs = 500, signal } = waiting
        end ??= waiting.onFull(error)
        await setTimeout(retryMs, null, { signal }).catch(() => Promise.reject(error))
      }
    }
  } finally {
    end?.()
  }
}

export function isFull(error: unknown): boolean {
  if (!(error instanceof Error)) return false
  const { code, cause } = error as NodeJS.ErrnoException
  return code === 'ENOSPC' || code === 'EDQUOT' || isFull(cause)
}
