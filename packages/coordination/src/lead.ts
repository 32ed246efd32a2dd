/** Leader election, implemented as a lock that is reacquired whenever it is lost. */
import { AbortScope } from '@coracle/etcd-client/internal'
import type { Holder } from './grant.ts'
import { acquire, hold } from './lock.ts'
import type { LeadOptions, Lock } from './options.ts'
import type { QueueEntry } from './queue-entry.ts'
import { isAbortOf, isStoreOutage, retryWhileFull } from './waiting.ts'

export async function lead(
  lock: Lock,
  options: LeadOptions,
  callback: Holder<unknown>,
): Promise<void> {
  const { signal = new AbortController().signal } = options
  const untilStopped: Holder<void> = async (grant) => {
    using leading = new AbortScope(signal, grant.signal)
    await callback({ ...grant, signal: leading.signal })
  }
  while (!signal.aborted) {
    let entry: QueueEntry | undefined
    try {
      entry = await retryWhileFull(lock.clock, () => campaign(lock, options), signal, lock.report)
      return await hold(entry, untilStopped, signal)
    } catch (error) {
      if (entry?.isLost) lock.report('this process lost leadership', error)
      else if (!isAbortOf(signal, error)) throw error
    }
  }
}

async function campaign(lock: Lock, options: LeadOptions): Promise<QueueEntry> {
  try {
    return await acquire(lock, options)
  } catch (error) {
    if (isStoreOutage(error)) lock.report('the campaign failed and will be retried', error)
    throw error
  }
}
