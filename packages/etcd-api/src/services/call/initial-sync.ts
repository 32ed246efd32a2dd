/**
 * Initial sync for a member that starts with an empty data directory.
 *
 * As in etcd, requests block until the member catches up with the leader. Otherwise it would return
 * empty or stale results, and new watches would receive the entire history.
 */
import type { Cancellable } from './call.ts'
import type { EtcdNode } from '../options/node.ts'

export interface InitialSync {
  /** Whether the member started with existing data or has since caught up. */
  readonly isDone: boolean
  /** Waits for the initial sync. Rejects with an EtcdError on timeout. */
  wait(call: Cancellable): Promise<void>
  /**
   * Marks the member as caught up. Call this once the member has applied one of its own proposals.
   * The first client request then does not have to contact the leader.
   */
  end(): void
}

/**
 * Tracks whether a new member has caught up with the leader. A member that restarts with existing
 * data is considered ready immediately.
 */
export function trackInitialSync(
  node: EtcdNode,
  readBarrier: (call: Cancellable) => Promise<unknown>,
): InitialSync {
  let isDone = node.status().appliedIndex > 0
  return {
    get isDone() {
      return isDone
    },
    async wait(call) {
      await readBarrier(call)
      isDone = true
    },
    end() {
      isDone = true
    },
  }
}
