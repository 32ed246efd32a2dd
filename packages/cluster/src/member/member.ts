import type { NodeId, RaftNode, ReadOptions, Waiting } from '@coracle/raft-core'
import type { Health } from '../health.ts'
import type { Leadership } from './lead.ts'

/** A Raft node with automatic membership management. */
export interface Member<Result = unknown> extends AsyncDisposable, Operations {
  /** The underlying Raft node, for proposals, reads and status. It is disposed with the member. */
  readonly node: RaftNode<Result>

  /**
   * Resolves once the member has stopped and released its port and directory. The value is null
   * after `close`. Otherwise it is the error that stopped the member, with code `REMOVED` if the
   * member was removed.
   */
  readonly stopped: Promise<Error | null>

  /**
   * Permanently removes a member, for example after a machine failure. Can be called on any member.
   *
   * Rejects with `MEMBERSHIP_CHANGE_REFUSED` if the ID is unknown or belongs to the only remaining
   * member. Rejects with `OUTCOME_UNKNOWN` on timeout; the call can then be retried safely.
   */
  remove(id: NodeId, options?: Waiting): Promise<void>

  /**
   * Permanently removes this member from the cluster and closes it. Rejects with the same errors as
   * `remove`.
   */
  leave(options?: Waiting): Promise<void>

  /**
   * Shuts down gracefully without leaving the cluster, so the member can be restarted. If a learner
   * is ready, it replaces this member as a voter. A leader also transfers leadership. Equivalent to
   * disposing the member.
   */
  close(): Promise<void>

  /**
   * Runs the first phase of `close`, so that callers can drain requests before the node stops.
   * Marks the member as not ready, aborts `lead` callbacks and lets a learner replace it as a
   * voter. Never rejects; failures are reported by `close`.
   *
   * @internal
   */
  retire?(): Promise<void>
  /**
   * Deletes the log segments that are kept for reuse. Has no effect on a custom `storage`.
   *
   * @internal
   */
  defragment?(): Promise<void>
}

/** Health, leadership and backup operations, independent of the state machine. */
export interface Operations {
  /**
   * Returns the local view of cluster health without a network request, for probes and metrics.
   * `tolerance`, `lag` and `silentMs` are available only on the leader.
   */
  health(): Health

  /**
   * Queries the leader and returns cluster health, including each member's replication lag. Falls
   * back to `health()` if the leader is unresponsive for an election timeout.
   */
  fetchHealth(options?: Waiting): Promise<Health>

  /**
   * Runs `work` each time this member becomes leader, after all earlier writes are applied. The
   * callback must stop when its signal aborts; errors thrown after that are ignored. A partitioned
   * leader can take up to two election timeouts to step down, so runs on different members can
   * overlap.
   *
   * Resolves when `work` returns while the member is still leader, when the member stops, or when
   * `signal` aborts. Rejects if `work` throws while the member is leader.
   *
   * @example
   * await member.lead(async ({ signal }) => {
   *   while (!signal.aborted) await sendPendingMail(signal)
   * })
   */
  lead(work: (leadership: Leadership) => unknown, options?: Waiting): Promise<void>

  /**
   * Streams a checksummed backup for `restoreBackup` and `readBackup`. It includes every write
   * acknowledged before the first chunk is requested. Can be called on any member; without a
   * quorum, pass `consistency: { atLeast: 0 }`. The stream fails with the same errors as
   * `node.backup`, also if its reader stalls. It is also a Node.js `Readable`, so web frameworks can send it
   * directly. To write a file, use `saveBackup`, which keeps the previous backup on failure.
   *
   * @example
   * await pipeline(member.backup(), response)
   */
  backup(options?: ReadOptions): AsyncIterable<Uint8Array>
}
