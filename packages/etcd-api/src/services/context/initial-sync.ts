/**
 * Holds requests until a member has caught up with a leader once since it started, as in etcd.
 *
 * Until then, its state may be empty, partly replayed or missing writes. It would return older
 * values than before its restart, send history to new watches, and check permissions against
 * outdated users and roles, or not at all.
 */
import { runAfter } from '@coracle/raft-core/internal'
import { hasUnappliedAuthChange } from '../access/unapplied-auth.ts'
import * as errors from '../../protocol/errors.ts'
import type { ResolvedOptions } from '../options/options.ts'
import type { Cancellable } from '../call/call.ts'
import { isIdleLeader, type Leadership } from '../call/leadership.ts'

export interface InitialSync {
  readonly isDone: boolean
  /** Whether the member had applied entries when it began to serve. */
  readonly hasData: boolean
  /**
   * Waits for the initial sync. Rejects with an EtcdError on timeout. `bytes` is the memory that the
   * request holds in the meantime.
   */
  wait(call: Cancellable, bytes?: number): Promise<void>
  /**
   * For diagnostics, which contain no keys and must work without a quorum. A member with data waits
   * for the initial sync once, for a short time. Never rejects.
   */
  waitBriefly(): Promise<void> | null
  /**
   * For saving the data. Like `wait`, but a member that has no leader or no disk space falls back
   * to replaying its own log, unless the log has unapplied changes to authentication.
   */
  waitOrReplay(call: Cancellable): Promise<void>
  /** Stops holding requests, for example because the member has applied one of its own proposals. */
  end(): void
}

interface SyncContext {
  readonly options: ResolvedOptions
  readonly leadership: Leadership
  readBarrier(call: Cancellable, bytes?: number): Promise<unknown>
}

/** Long enough to hear from a running leader, and shorter than the timeouts of monitoring tools. */
const BRIEF_WAIT_MS = 1_000

export function trackInitialSync(context: SyncContext): InitialSync {
  const { node, stateMachine, environment, isDiskFull } = context.options
  const status = node.status()
  const hasData = status.appliedIndex > 0
  let isDone = isIdleLeader(status)
  let briefWait: Promise<void> | undefined

  const wait: InitialSync['wait'] = async (call, bytes) => {
    await context.readBarrier(call, bytes)
    isDone = true
  }
  const beginBriefWait = (): Promise<void> =>
    new Promise((resolve) => {
      const cancel = runAfter(environment, BRIEF_WAIT_MS, resolve)
      const finish = (): void => {
        cancel()
        resolve()
      }
      wait({ cancelled: false }).then(finish, finish)
    })
  return {
    get isDone() {
      return isDone
    },
    hasData,
    wait,
    waitBriefly: () => (hasData ? (briefWait ??= beginBriefWait()) : null),
    async waitOrReplay(call) {
      try {
        await wait(call)
      } catch (error) {
        const isStuck = context.leadership.leader === null || isDiskFull()
        if (!hasData || !isStuck || !errors.isTimeout(errors.unexpected(error))) throw error
        // Even the weakest read waits until the log is replayed up to the saved commit index.
        await node.read({ consistency: { atLeast: 0 } }).catch(() => Promise.reject(error))
        if (await hasUnappliedAuthChange(node, stateMachine)) throw errors.authUnconfirmed
      }
    },
    end() {
      isDone = true
    },
  }
}
