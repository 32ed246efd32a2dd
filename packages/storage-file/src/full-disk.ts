import { statfs } from 'node:fs/promises'
import { setTimeout } from 'node:timers/promises'

/**
 * Lets writes wait while the disk is full or the process has no file descriptor left, instead of
 * failing. To a node, the disk is stalled then.
 */
export interface WaitForSpace {
  /** Called when a write begins to wait. The returned function is called when it no longer does. */
  onFull(error: unknown): () => void
  /** Ends the waiting: the writes fail. Abort it before the node is disposed. */
  readonly signal: AbortSignal
  /** The time between two attempts, in milliseconds. Default 500. */
  readonly retryMs?: number
}

/**
 * Repeats `work` while it fails with an error that `mayPass`. It must not repeat an fsync without the
 * write: after a failed one, the system may have dropped the data.
 */
export async function whenThereIsSpace<Result>(
  waiting: WaitForSpace | undefined,
  work: () => Promise<Result>,
  mayPass: (error: unknown) => boolean = isShortage,
): Promise<Result> {
  let end: (() => void) | undefined
  try {
    for (;;) {
      try {
        return await work()
      } catch (error) {
        if (waiting === undefined || !mayPass(error)) throw error
        const { retryMs = 500, signal } = waiting
        end ??= waiting.onFull(error)
        await setTimeout(retryMs, null, { signal }).catch(() => Promise.reject(error))
      }
    }
  } finally {
    end?.()
  }
}

const AMPLE_BYTES = 2 ** 32

/** Whether the disk is so far from full that no space needs to be reserved. False if it cannot tell. */
export function hasAmpleSpace(location: string): Promise<boolean> {
  return statfs(location).then(
    ({ bavail, bsize }) => bavail * bsize >= AMPLE_BYTES,
    () => false,
  )
}

export function isFull(error: unknown): boolean {
  return hasCode(error, ['ENOSPC', 'EDQUOT'])
}

export function lacksDescriptors(error: unknown): boolean {
  return hasCode(error, ['EMFILE', 'ENFILE'])
}

/** Whether space or file descriptors have run out, which may pass. */
export function isShortage(error: unknown): boolean {
  return isFull(error) || lacksDescriptors(error)
}

function hasCode(error: unknown, codes: readonly unknown[]): boolean {
  if (!(error instanceof Error)) return false
  const { code, cause } = error as NodeJS.ErrnoException
  return codes.includes(code) || hasCode(cause, codes)
}
