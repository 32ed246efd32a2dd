/** Keeps processes from doing the same long work at the same time. Its commits are validated all the same. */
import { coordination } from '@coracle/coordination'
import { isFull } from '../base/errors.ts'
import { persist } from '../base/waiting.ts'
import type { Store } from '../commit/store.ts'

/**
 * Waits for the lock of this name, and settles as the work does. The work gets a signal that aborts when the
 * lock is lost. A full database gives no lock: there the work runs at once, and gets null.
 */
export async function runAlone<Result>(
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
    await persist(clock, hold, signal)
  } catch (error) {
    // Once the work has run, it does not matter what became of the lock.
    if (working === undefined && !isFull(error)) throw error
  }
  return await (working ?? work(null))
}
