/** The public interface. */
import type { EtcdClient } from '@coracle/etcd-client'
import type { Holder } from './grant.ts'
import { lead } from './lead.ts'
import { type Leader, readLeader } from './leader.ts'
import { acquire, hold, tryAcquire } from './lock.ts'
import {
  checkOptions,
  checkType,
  type CoordinationOptions,
  type LeadOptions,
  type LockOptions,
  locksOf,
} from './options.ts'
import type { ScheduledRun } from './run.ts'
import { schedule, type ScheduleOptions } from './schedule.ts'

/** Names are not empty and contain no `/`. Misuse rejects with a TypeError or RangeError. */
export interface Coordination {
  /**
   * Waits for the lock, in order of arrival, and holds it until the callback settles. Not reentrant.
   * The calls of one client wait in its process, and join the cluster's queue one at a time.
   * Settles as the callback does, but rejects with a {@link LockLostError} if the lock was lost
   * meanwhile. If the cluster is unreachable or refuses, it rejects with the client's error, and the
   * callback has not run.
   */
  readonly lock: {
    <Result>(name: string, callback: Holder<Result>): Promise<Result>
    <Result>(name: string, options: LockOptions, callback: Holder<Result>): Promise<Result>
  }
  /** Like `lock`, but does not run the callback if another request is first. */
  readonly tryLock: {
    <Result>(name: string, callback: Holder<Result>): Promise<Attempt<Result>>
    <Result>(name: string, options: LockOptions, callback: Holder<Result>): Promise<Attempt<Result>>
  }
  /**
   * Runs the callback whenever this process becomes the leader, through outages of any length and
   * while the database is full. After a loss it campaigns again, once the callback has settled. Resolves
   * when the signal has aborted or the callback returns while it leads. Rejects if the callback throws
   * while it leads, or the cluster refuses.
   */
  readonly lead: {
    (name: string, callback: Holder<unknown>): Promise<void>
    (name: string, options: LeadOptions, callback: Holder<unknown>): Promise<void>
  }
  /** Who leads or holds the name now; null if nobody. */
  readonly leader: (name: string, options?: LockOptions) => Promise<Leader | null>
  /**
   * Runs the job at each tick in the process that leads the name, one run at a time. A job that throws
   * has run: its error goes to `onError`. Resolves when the signal has aborted or no tick is left.
   */
  readonly schedule: (
    name: string,
    options: ScheduleOptions,
    job: (run: ScheduledRun) => unknown,
  ) => Promise<void>
}

export type Attempt<Result> =
  | { readonly acquired: true; readonly result: Result }
  | { readonly acquired: false }

type Arguments<Result> = [Holder<Result>] | [LeadOptions, Holder<Result>]

/**
 * Holds nothing between calls. Close the client after they have settled.
 *
 * @example
 * ```ts
 * const { lock } = coordination(etcd, { prefix: 'billing/' })
 * await lock('invoice-17', ({ held }) =>
 *   etcd.txn({ compare: [held], success: [{ put: 'paid/17', value: 'yes' }] }),
 * )
 * ```
 */
export function coordination(etcd: EtcdClient, options: CoordinationOptions = {}): Coordination {
  const lockOf = locksOf(etcd, options)
  return {
    async lock<Result>(name: string, ...rest: Arguments<Result>) {
      const [given, callback] = split(rest, ['signal'])
      return hold(await acquire(lockOf(name), given), callback)
    },
    async tryLock<Result>(name: string, ...rest: Arguments<Result>): Promise<Attempt<Result>> {
      const [given, callback] = split(rest, ['signal'])
      const ticket = await tryAcquire(lockOf(name), given)
      if (ticket === null) return { acquired: false }
      return { acquired: true, result: await hold(ticket, callback) }
    },
    async lead(name: string, ...rest: Arguments<unknown>) {
      await lead(lockOf(name), ...split(rest, ['signal', 'value']))
    },
    async leader(name, given = {}) {
      checkOptions(given, ['signal'])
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
  checkOptions(options, known)
  return [{ ...options }, callback]
}
