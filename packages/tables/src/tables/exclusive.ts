/**
 * Uses a distributed lock so that only one process runs a long task, such as an index backfill. The
 * lock only avoids duplicate work, and is not needed for correctness.
 */
import { coordination } from '@coracle/coordination'
import { isFull } from '@coracle/etcd-client/internal'
import { retryTransient } from '../base/waiting.ts'
import type { Store } from '../commit/store.ts'

/**
 * Runs `work` while holding a lock. `work` receives a signal that aborts if the lock is lost. Locks
 * cannot be acquired while the storage quota is exceeded. In that case, `work` runs without the
 * lock and receives null instead of a signal.
 */
export async function runExclusive<Result>(
  { etcd, link, layout, clock }: Store,
  name: string,
  signal: AbortSignal,
  work: (held: AbortSignal | null) => Promise<Result>,
): Promise<Result> {
  const { lock } = coordination(etcd, { prefix: layout.locks, onError() {} })
  let working: Promise<Result> | undefined
  const hold = (): Promise<unknown> =>
    lock(name, { signal }, (grant) => Promise.allSettled([(working ??= work(grant.signal))])).catch(
      (error: unknown) => {
        link.detectClosedServer(error)
        throw error
      },
    )
  try {
    await retryTransient(clock, hold, signal)
  } catch (error) {
    // Ignore lock errors once the work has run.
    if (working === undefined && !isFull(error)) throw error
  }
  return await (working ?? work(null))
}
