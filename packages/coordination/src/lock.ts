/** Acquires a lock, and holds it while a callback runs. */
import { Code } from '@coracle/etcd-client'
import { type Holder, LockLostError } from './grant.ts'
import { requestInOrder, isRequested } from './local-queue.ts'
import type { LeadOptions, Lock } from './options.ts'
import { deletion, Ticket } from './ticket.ts'
import { anyOf, hasCode, isAbortOf } from './waiting.ts'

/** Waits until the lock is acquired, and returns the holder's queue entry. */
export function acquire(lock: Lock, options: LeadOptions): Promise<Ticket> {
  return enqueue(lock, 'wait', options, async (ticket, signal) => {
    // Wait for the preceding waiter's key to be deleted, then check the queue again. The deletion
    // does not mean that the lock is free, because that waiter may have cancelled its request.
    for (;;) {
      const predecessor = await ticket.predecessor(signal)
      if (predecessor === null) return ticket
      await deletion(lock, predecessor, signal).catch((error: unknown) => {
        // ABORTED means the cluster was restored or replaced, so re-read the queue.
        if (!hasCode(error, Code.ABORTED)) throw error
      })
    }
  })
}

/** Acquires the lock without waiting. Returns null if the lock is already held or has waiters. */
export async function tryAcquire(lock: Lock, options: LeadOptions): Promise<Ticket | null> {
  options.signal?.throwIfAborted()
  if (isRequested(lock)) return null
  return await enqueue(lock, 'try', options, async (ticket, signal) => {
    if ((await ticket.predecessor(signal)) === null) return ticket
    await ticket.release(options.signal)
    return null
  })
}

/**
 * Runs the callback, then releases the lock. Throws a LockLostError if the lock was lost in the
 * meantime. That check is skipped if the `stop` signal has aborted.
 */
export async function hold<Result>(
  ticket: Ticket,
  callback: Holder<Result>,
  stop?: AbortSignal,
): Promise<Result> {
  try {
    return await runConfirmed(ticket, callback, stop)
  } finally {
    await ticket.release(stop)
  }
}

async function runConfirmed<Result>(
  ticket: Ticket,
  callback: Holder<Result>,
  stop: AbortSignal | undefined,
): Promise<Result> {
  const confirm = async (): Promise<void> => {
    if (!stop?.aborted) await ticket.confirm()
  }
  let result: Result
  try {
    result = await callback(ticket.grant)
  } catch (error) {
    // If the lock was lost, throw the LockLostError instead of the callback's error. Losing the
    // lock is often the reason that the callback failed.
    await confirm().catch((loss: LockLostError) => {
      throw isAbortOf(ticket.ended, error)
        ? loss
        : new LockLostError(loss.message, { cause: error })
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
  advance: (ticket: Ticket, signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const { value = '' } = options
  const call = { signature: `${kind} ${lock.ttl} ${value}`, signal: options.signal }
  return requestInOrder(lock, call, async (signal) => {
    for (;;) {
      signal.throwIfAborted()
      const ticket = new Ticket(lock, await lock.etcd.lease(lock.ttl, { signal }))
      using waiting = anyOf(signal, ticket.ended)
      try {
        await ticket.join(value, waiting.signal)
        return await advance(ticket, waiting.signal)
      } catch (error) {
        await ticket.release(signal)
        if (!ticket.isLost) throw error
      }
    }
  })
}
