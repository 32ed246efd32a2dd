/**
 * Advisory locking that stops processes from duplicating long-running work. Commits are still
 * validated.
 */
import { coordination } from '@coracle/coordination'
import { isFull } from '../base/errors.ts'
import { retryTransient } from '../base/waiting.ts'
import type { Store } from '../commit/store.ts'

/**
 * Runs `work` under the named lock, passing a signal that aborts if the lock is lost. If the
 * database is too full to grant a lock, runs `work` immediately with null.
 */
export async function runExclusive<Result>(
  { etcd, layout, clock }: Store,
  name: string,
  signal: AbortSignal,
  work: (held: AbortSignal | null) => Promise<Result>,
): Promise<Result> {
  const { lock } = coordination(etcd, { prefix: layout.locks, onError() {} })
  let working: Promise<Result> | undefined
  const hold = (): Promise<unknown> =>
    lock(name, { signal }, (grant) => Promise.allSettled([(working ??= work(grant.signal))]))
  try {
    await retryTransient(clock, hold, signal)
  } catch (error) {
    // Ignore lock errors once the work has run.
    if (working === undefined && !isFull(error)) throw error
  }
  return await (working ?? work(null))
}
