/** Acquires a lock, and holds it while a callback runs. */
import { Code } from '@coracle/etcd-client'
import { AbortScope } from '@coracle/etcd-client/internal'
import { type Holder, LockLostError } from './grant.ts'
import { requestInOrder, isRequested } from './local-queue.ts'
import type { LeadOptions, Lock } from './options.ts'
import { waitForDeletion, QueueEntry } from './queue-entry.ts'
import { hasStoreCode, isAbortOf } from './waiting.ts'

/** Waits until the lock is acquired, and returns the holder's queue entry. */
export function acquire(lock: Lock, options: LeadOptions): Promise<QueueEntry> {
  return enqueue(lock, 'wait', options, async (entry, signal) => {
    // Wait for the preceding waiter's key to be deleted, then check the queue again. The deletion
    // does not mean that the lock is free, because that waiter may have cancelled its request.
    for (;;) {
      const predecessor = await entry.predecessor(signal)
      if (predecessor === null) return entry
      await waitForDeletion(lock, predecessor, signal).catch((error: unknown) => {
        // ABORTED means the cluster was restored or replaced, so re-read the queue.
        if (!hasStoreCode(error, Code.ABORTED)) throw error
      })
    }
  })
}

/** Acquires the lock without waiting. Returns null if the lock is already held or has waiters. */
export async function tryAcquire(lock: Lock, options: LeadOptions): Promise<QueueEntry | null> {
  options.signal?.throwIfAborted()
  if (isRequested(lock)) return null
  return await enqueue(lock, 'try', options, async (entry, signal) => {
    if ((await entry.predecessor(signal)) === null) return entry
    await entry.release(options.signal)
    return null
  })
}

/**
 * Runs the callback, then releases the lock. Throws a LockLostError if the lock was lost in the
 * meantime. That check is skipped if the `stop` signal has aborted.
 */
export async function hold<Result>(
  entry: QueueEntry,
  callback: Holder<Result>,
  stop?: AbortSignal,
): Promise<Result> {
  try {
    return await runConfirmed(entry, callback, stop)
  } finally {
    await entry.release(stop)
  }
}

async function runConfirmed<Result>(
  entry: QueueEntry,
  callback: Holder<Result>,
  stop: AbortSignal | undefined,
): Promise<Result> {
  const confirm = async (): Promise<void> => {
    if (!stop?.aborted) await entry.confirm()
  }
  let result: Result
  try {
    result = await callback(entry.grant)
  } catch (error) {
    // If the lock was lost, throw the LockLostError instead of the callback's error. Losing the
    // lock is often the reason that the callback failed.
    await confirm().catch((loss: LockLostError) => {
      throw isAbortOf(entry.ended, error) ? loss : new LockLostError(loss.message, { cause: error })
    })
    throw error
  }
  await confirm()
  return result
}

/**
 * Adds an entry to the lock's wait queue and passes it to the `advance` callback. If the entry
 * expires or is deleted while waiting, retries with a new entry.
 */
function enqueue<Result>(
  lock: Lock,
  kind: 'wait' | 'try',
  options: LeadOptions,
  advance: (entry: QueueEntry, signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const { value = '' } = options
  const call = { signature: `${kind} ${lock.ttl} ${value}`, signal: options.signal }
  return requestInOrder(lock, call, async (signal) => {
    for (;;) {
      signal.throwIfAborted()
      const entry = new QueueEntry(lock, await lock.etcd.lease(lock.ttl, { signal }))
      using waiting = new AbortScope(signal, entry.ended)
      try {
        await entry.join(value, waiting.signal)
        return await advance(entry, waiting.signal)
      } catch (error) {
        await entry.release(signal)
        if (!entry.isLost) throw error
      }
    }
  })
}
