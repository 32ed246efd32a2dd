import type { Condition, EtcdClient } from '@coracle/etcd-client'
import { checkOptions, checkType, copyOptions } from '@coracle/etcd-client/internal'
import type { Holder } from './grant.ts'
import { lead } from './lead.ts'
import { type Leader, readLeader } from './leader.ts'
import { acquire, hold, tryAcquire } from './lock.ts'
import { type CoordinationOptions, type LeadOptions, type LockOptions, locksOf } from './options.ts'
import type { ScheduledRun } from './run.ts'
import { schedule, type ScheduleOptions } from './schedule.ts'
import type { KeyCondition, LocalStore } from './store.ts'

/**
 * Distributed locks, leader election and scheduled jobs. Names must be non-empty and must not
 * contain `/`. Invalid arguments reject with a TypeError or RangeError.
 */
export interface Coordination<Held = Condition> {
  /**
   * Acquires the lock, runs the callback, and releases the lock when the callback settles. The lock
   * is not reentrant. Clients acquire the lock in FIFO order. If one client makes several calls, it
   * sends them to the cluster one at a time.
   *
   * Returns the callback's result, or rejects with a {@link LockLostError} if the lock was lost
   * while the callback ran. If the cluster is unreachable or rejects the request, rejects with the
   * client's error without running the callback.
   */
  readonly lock: {
    <Result>(name: string, callback: Holder<Result, Held>): Promise<Result>
    <Result>(name: string, options: LockOptions, callback: Holder<Result, Held>): Promise<Result>
  }
  /** Like `lock`, but skips the callback if the lock is already held or has waiters. */
  readonly tryLock: {
    <Result>(name: string, callback: Holder<Result, Held>): Promise<Attempt<Result>>
    <Result>(
      name: string,
      options: LockOptions,
      callback: Holder<Result, Held>,
    ): Promise<Attempt<Result>>
  }
  /**
   * Joins the leader election and runs the callback each time this process is elected. If
   * leadership is lost, waits for the callback to settle and then rejoins the election. Retries
   * indefinitely if the cluster is unavailable or full.
   *
   * If the callback returns or throws while this process is still the leader, the returned promise
   * resolves or rejects accordingly. The promise also resolves when the signal aborts, and rejects
   * if a request fails permanently.
   */
  readonly lead: {
    (name: string, callback: Holder<unknown, Held>): Promise<void>
    (name: string, options: LeadOptions, callback: Holder<unknown, Held>): Promise<void>
  }
  /** Returns the current leader or lock holder, or null if there is none. */
  readonly leader: (name: string, options?: LockOptions) => Promise<Leader | null>
  /**
   * Runs the job on the elected leader at each scheduled time, one run at a time. If the job
   * throws, the error is passed to `onError`, and an `at-least-once` run is retried. The
   * process then rejoins the election, so that another process can take over. Resolves when the
   * signal aborts or the schedule has no more runs. Rejects if a request fails permanently, for
   * example because the client or its in-process server was closed.
   */
  readonly schedule: (
    name: string,
    options: ScheduleOptions,
    job: (run: ScheduledRun & { readonly held: Held }) => unknown,
  ) => Promise<void>
}

export type Attempt<Result> =
  | { readonly acquired: true; readonly result: Result }
  | { readonly acquired: false }

type Arguments<Result> = [Holder<Result>] | [LeadOptions, Holder<Result>]

/**
 * Creates the same functions for a `KvStore` of `@coracle/kv-state-machine`. They reject with the
 * store's errors instead of a client's.
 */
export function coordination(
  kv: LocalStore,
  options?: CoordinationOptions,
): Coordination<KeyCondition>
/**
 * Creates the lock, election and scheduling functions for a client. The returned object needs no
 * cleanup. Wait for all calls to settle before closing the client.
 *
 * @example
 * ```ts
 * const { lock } = coordination(etcd, { prefix: 'billing/' })
 * await lock('invoice-17', ({ held }) =>
 *   etcd.txn({ compare: [held], success: [{ put: 'paid/17', value: 'yes' }] }),
 * )
 * ```
 */
export function coordination(etcd: EtcdClient, options?: CoordinationOptions): Coordination
export function coordination(
  etcd: EtcdClient | LocalStore,
  options: CoordinationOptions = {},
): Coordination {
  const lockOf = locksOf(etcd, options)
  return {
    async lock<Result>(name: string, ...rest: Arguments<Result>) {
      const [given, callback] = split(rest, ['signal'])
      return hold(await acquire(lockOf(name), given), callback)
    },
    async tryLock<Result>(name: string, ...rest: Arguments<Result>): Promise<Attempt<Result>> {
      const [given, callback] = split(rest, ['signal'])
      const entry = await tryAcquire(lockOf(name), given)
      if (entry === null) return { acquired: false }
      return { acquired: true, result: await hold(entry, callback) }
    },
    async lead(name: string, ...rest: Arguments<unknown>) {
      await lead(lockOf(name), ...split(rest, ['signal', 'value']))
    },
    async leader(name, given = {}) {
      checkOptions('options', given, ['signal'])
      return await readLeader(lockOf(name), given.signal)
    },
    async schedule(name, given, job) {
      await schedule(lockOf(name), given, job)
    },
  }
}

function split<Result>(
  rest: Arguments<Result>,
  known: readonly string[],
): [LeadOptions, Holder<Result>] {
  const [options, callback] = rest.length === 1 ? [{}, ...rest] : rest
  checkType('callback', callback, 'function')
  checkOptions('options', options, known)
  return [copyOptions(options, ['signal', 'value']), callback]
}
