/**
 * The initial sync of a member that starts with an empty data directory.
 *
 * Until it has caught up with the leader, such a member has no keys and no leases, and knows only the
 * members that it was started with. Its responses would be older than any client can expect, and a
 * new watch would receive all of history. As in etcd, requests wait until then.
 */
import type { Cancellable } from './call.ts'
import type { EtcdNode } from '../options/node.ts'

export interface InitialSync {
  /** This member has applied entries before, or has caught up since it started. */
  readonly isDone: boolean
  /** Resolves when it is done. Rejects with an EtcdError when the request times out. */
  wait(call: Cancellable): Promise<void>
  /**
   * For a member that has applied a proposal of its own. Otherwise its first request asks the leader,
   * and fails if the quorum is lost by then.
   */
  end(): void
}

/** A member that restarts with its data has nothing to wait for: it may lag behind, as any member may. */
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
