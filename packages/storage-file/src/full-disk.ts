import { statfs } from 'node:fs/promises'
import { setTimeout } from 'node:timers/promises'
import { AbortScope, availableBytes, hasErrorCode, isDiskFull } from '@coracle/raft-core/internal'

/**
 * Makes writes wait and retry, instead of failing, when disk space or file descriptors run out. The
 * Raft node sees this as a stalled disk.
 */
export interface WaitForSpace {
  /** Called when a write starts waiting. The returned function is called when the wait is over. */
  onFull(error: unknown): () => void
  /** Aborting this signal fails all waiting writes. Abort it before disposing the node. */
  readonly signal: AbortSignal
  /** Retry interval in milliseconds. Default 500. */
  readonly retryMs?: number
}

/**
 * Retries `work` on transient errors. `work` must redo the write along with any fsync, because the
 * kernel may discard dirty pages after a failed fsync.
 */
export async function retryOnExhaustion<Result>(
  waiting: WaitForSpace | undefined,
  work: () => Promise<Result>,
  isRetryable: (error: unknown) => boolean = isResourceExhausted,
): Promise<Result> {
  let end: (() => void) | undefined
  try {
    for (;;) {
      try {
        return await work()
      } catch (error) {
        if (waiting === undefined || !isRetryable(error)) throw error
        const { retryMs = 500, signal } = waiting
        end ??= waiting.onFull(error)
        using scope = new AbortScope(signal)
        await setTimeout(retryMs, null, { signal: scope.signal }).catch(() => Promise.reject(error))
      }
    }
  } finally {
    end?.()
  }
}

const AMPLE_BYTES = 2 ** 32

/** Whether there is enough free space to skip preallocation. Returns false if unknown. */
export function hasAmpleSpace(location: string): Promise<boolean> {
  return statfs(location).then(
    (fileSystem) => availableBytes(fileSystem) >= AMPLE_BYTES,
    () => false,
  )
}

export function lacksDescriptors(error: unknown): boolean {
  return hasErrorCode(error, ['EMFILE', 'ENFILE'])
}

/** Whether an error is a transient lack of disk space or file descriptors. */
export function isResourceExhausted(error: unknown): boolean {
  return isDiskFull(error) || lacksDescriptors(error)
}
