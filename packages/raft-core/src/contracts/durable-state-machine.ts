import type { SnapshotMeta } from '../types.ts'
import type { StateMachine } from './state-machine.ts'
import type { StoredSnapshot } from './storage.ts'

/**
 * A state machine that keeps its state on disk (§7), identified by its `persist` method. It stores
 * snapshots itself, and on restart the node replays the log from the latest one. Commands therefore
 * need not be durable when `apply` returns, and a snapshot can reference files that are already on
 * disk.
 *
 * `apply` follows the rules of {@link StateMachine}: it is deterministic, and calls never overlap.
 * `persist`, `readSnapshot` and `writeSnapshot` can run concurrently with `apply`. `persist` and
 * `writeSnapshot` are mutually exclusive. `adopt` runs exclusively, although snapshot readers may
 * still be open. The caller must dispose the state machine after the node.
 *
 * Any rejection stops the node, except when `writeSnapshot` propagates a stream error. When the
 * node stops, `signal` is aborted and long-running calls should reject promptly.
 */
export interface DurableStateMachine<Result = unknown> extends Pick<StateMachine<Result>, 'apply'> {
  /**
   * Loads the latest snapshot and returns its metadata. If there is none, starts with an empty
   * state and returns null. Called once, before any other method.
   */
  loadSnapshot(options: { readonly signal: AbortSignal }): Promise<SnapshotMeta | null>

  /**
   * Persists the state as of the last `apply` as the latest snapshot, described by `meta`. Must not
   * block, and must exclude commands applied while it runs. A crash must leave either the old or
   * the new snapshot intact.
   *
   * Resolves once the snapshot is durable, with its cost (usually the bytes written). A higher cost
   * delays the next snapshot.
   */
  persist(meta: SnapshotMeta, options: { readonly signal: AbortSignal }): Promise<number>

  /**
   * Opens the latest snapshot for transfer to another node, or returns null if there is none.
   * `chunks` must stay readable even if a newer snapshot is taken, and may never be read.
   *
   * If the receiver's `base` is given, the chunks may omit data that the receiver already has.
   */
  readSnapshot(base?: Uint8Array): Promise<StoredSnapshot | null>

  /**
   * Enables incremental snapshots. Returns a descriptor of up to 1 KiB for the latest snapshot, or
   * for the empty state. The node passes it to the sender's `readSnapshot`, and stores no other
   * snapshot until `writeSnapshot` completes. The sender may run a different version, and may
   * ignore the descriptor.
   */
  snapshotBase?(): Uint8Array

  /**
   * Stores the output of another node's `readSnapshot` as the latest snapshot, and resolves once it
   * is durable. Chunk boundaries may differ. Commands keep applying to the current state until
   * `adopt`, which is never called if this node catches up first. A crash must leave either the old
   * or the new snapshot intact. If `chunks` throws, rejects with that error and keeps the old
   * snapshot.
   *
   * Chunks may arrive minutes apart, because an interrupted transfer resumes within the same call.
   *
   * If an earlier version of the state machine was in-memory, this method must also accept its
   * `snapshot` format. Such snapshots come from the storage on first start, and from members that
   * are not yet upgraded.
   */
  writeSnapshot(meta: SnapshotMeta, chunks: AsyncIterable<Uint8Array>): Promise<void>

  /** Replaces the current state with the snapshot stored by `writeSnapshot`. */
  adopt(options: { readonly signal: AbortSignal }): Promise<void>
}

/** Whether a state machine manages its own persistence. */
export function isDurable<Result>(
  machine: StateMachine<Result> | DurableStateMachine<Result>,
): machine is DurableStateMachine<Result> {
  return 'persist' in machine
}
