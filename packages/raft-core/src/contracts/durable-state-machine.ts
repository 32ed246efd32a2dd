import type { SnapshotMeta } from '../types.ts'
import type { StateMachine } from './state-machine.ts'
import type { StoredSnapshot } from './storage.ts'

/**
 * A state machine that keeps its state on disk (§7). Its newest snapshot replaces that of the
 * storage: the node starts there and applies the log after it. So a command need not be durable
 * when `apply` returns, and a snapshot can refer to files that are on disk already. The node
 * recognizes such a state machine by its `persist`.
 *
 * `apply` is that of {@link StateMachine}, with the same rules: deterministic, one call at a time.
 * `persist`, `readSnapshot` and `writeSnapshot` run beside it; `persist` and `writeSnapshot` do not
 * run beside each other, and `adopt` runs alone, but for readers of chunks. The code that opened a
 * state machine disposes it, after the node.
 *
 * The node stops if a call rejects, `writeSnapshot` with the error of its chunks excepted. When the
 * node stops, `signal` aborts: a call that takes long should then reject soon.
 */
export interface DurableStateMachine<Result = unknown> extends Pick<StateMachine<Result>, 'apply'> {
  /**
   * Opens the state of the newest snapshot and describes it; null for an empty state, without a
   * snapshot. Called once, before anything else.
   */
  loadSnapshot(options: { readonly signal: AbortSignal }): Promise<SnapshotMeta | null>

  /**
   * Makes the state after the last `apply` the newest snapshot, which `meta` describes. The call
   * must not block, and later commands, applied meanwhile, do not belong to the snapshot. Resolves
   * when it is durable, with its cost, usually the number of bytes written for it: the more, the later
   * the next one is due. A crash before that leaves the old snapshot or the new one, complete.
   */
  persist(meta: SnapshotMeta, options: { readonly signal: AbortSignal }): Promise<number>

  /**
   * The newest snapshot, for another node; null if there is none. `chunks` can be read to the end
   * even if there is a newer snapshot meanwhile. They need not be read at all.
   *
   * With the `base` of the other node, the chunks may omit what that node has.
   */
  readSnapshot(base?: Uint8Array): Promise<StoredSnapshot | null>

  /**
   * Optional, for incremental snapshots: describes the newest snapshot, or that there is none, in at
   * most 1 KiB. The node passes it to the sender's `readSnapshot`, which may be of another version,
   * and stores no other snapshot until `writeSnapshot` has ended. The sender may ignore it.
   */
  snapshotBase?(): Uint8Array

  /**
   * Stores the snapshot of another node, from the chunks of its `readSnapshot`, as the newest one.
   * Chunk boundaries may differ. The current state stays in use: commands are applied to it until
   * `adopt`, or for good, if this node has caught up meanwhile. Resolves when the snapshot is
   * durable. A crash before that leaves the old snapshot or the new one, complete. If `chunks`
   * fails, the promise rejects with that error and the old snapshot stays.
   *
   * The next chunk may take minutes: an interrupted transfer resumes within the same call.
   *
   * A state machine that was in memory in an earlier version also accepts the chunks of its
   * `snapshot`: they come from the storage at the first start, and from members not yet upgraded.
   */
  writeSnapshot(meta: SnapshotMeta, chunks: AsyncIterable<Uint8Array>): Promise<void>

  /** Replaces the current state by that of the newest snapshot, which `writeSnapshot` has stored. */
  adopt(options: { readonly signal: AbortSignal }): Promise<void>
}

/** Whether a state machine keeps its state on disk itself. */
export function isDurable<Result>(
  machine: StateMachine<Result> | DurableStateMachine<Result>,
): machine is DurableStateMachine<Result> {
  return 'persist' in machine
}
