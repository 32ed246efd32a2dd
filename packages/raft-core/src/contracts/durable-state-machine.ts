import type { ClusterId, SnapshotMeta } from '../types.ts'
import type { StateMachine } from './state-machine.ts'
import type { StoredSnapshot } from './storage.ts'

/** The metadata of a snapshot that is stored outside the Raft storage. */
export interface DurableSnapshotMeta extends SnapshotMeta {
  /**
   * The cluster that the state belongs to, if known. Store it and return it from `loadSnapshot`, so
   * that the node can reject the state of another cluster.
   */
  readonly clusterId?: ClusterId
}

/**
 * A state machine that keeps its state on disk and stores its own snapshots (§7). The node treats
 * any state machine with a `persist` method as durable.
 *
 * After a restart, the node replays the log from the latest snapshot, so `apply` does not need to
 * sync its changes to disk. A snapshot may reference existing files instead of copying them.
 *
 * Concurrency rules:
 *
 * - As in {@link StateMachine}, `apply` must be deterministic, and its calls never overlap.
 * - `persist`, `readSnapshot` and `writeSnapshot` can run concurrently with `apply`.
 * - `persist` and `writeSnapshot` never run at the same time.
 * - No other method runs during `adopt`, but snapshot streams may still be open.
 *
 * If a method rejects, the node stops. The exceptions are `writeSnapshot` rethrowing an error from
 * its input stream, and `readSnapshot` or its chunks throwing a `StorageError` with the reason
 * `obsolete-data`. When the node stops, `signal` is aborted and long-running calls should reject
 * promptly. Dispose the node first, then the state machine.
 */
export interface DurableStateMachine<Result = unknown> extends Pick<
  StateMachine<Result>,
  'apply' | 'attach'
> {
  /**
   * If true, the node calls `persist` as soon as it belongs to a cluster. A lost log can be detected
   * only if the state has a snapshot, and the first regular one may be an hour away. Default false.
   */
  readonly needsInitialSnapshot?: boolean

  /**
   * Loads the latest snapshot and returns its metadata. If there is none, starts with an empty
   * state and returns null. Called once, before any other method except `attach`.
   */
  loadSnapshot(options: { readonly signal: AbortSignal }): Promise<DurableSnapshotMeta | null>

  /**
   * Saves the current state as the latest snapshot, with `meta` as its metadata. This method must
   * not block, and the snapshot must not include commands applied after the call starts. A crash
   * must leave either the old or the new snapshot intact.
   *
   * Resolves once the snapshot is durable. The result is the cost of the snapshot, usually the
   * number of bytes written. The higher the cost, the longer the node waits before the next
   * snapshot.
   */
  persist(meta: DurableSnapshotMeta, options: { readonly signal: AbortSignal }): Promise<number>

  /**
   * Opens the latest snapshot for transfer to another node, or returns null if there is no
   * snapshot. `chunks` must stay readable even if a newer snapshot is taken. The caller is not
   * required to read the chunks.
   *
   * `base` describes the receiver's existing snapshot. If `base` is given, the chunks may omit data
   * that the receiver already has.
   */
  readSnapshot(base?: Uint8Array): Promise<StoredSnapshot | null>

  /**
   * Describes this node's latest snapshot in at most 1 KiB, so that the leader can skip data that
   * this node already has. If there is no snapshot, describe the empty state. Implement this method
   * to receive incremental snapshots.
   *
   * The leader passes the description to its own `readSnapshot`. The leader may run a different
   * version, and may ignore the description. This node stores no other snapshot until
   * `writeSnapshot` completes.
   */
  snapshotBase?(): Uint8Array

  /**
   * Stores a snapshot received from another node as the latest snapshot, and resolves once it is
   * durable. The data comes from the sender's `readSnapshot`, but may be split into different
   * chunks. A crash must leave either the old or the new snapshot intact. If `chunks` throws,
   * rejects with that error and keeps the old snapshot.
   *
   * This method does not change the live state. The node keeps applying commands until it calls
   * `adopt`, and skips `adopt` if it catches up from the log first.
   *
   * Chunks may arrive minutes apart, because an interrupted transfer resumes within the same call.
   *
   * If you migrate from an in-memory state machine, this method must also accept the old snapshot
   * format. Such snapshots come from the storage on first start, and from members that are not yet
   * upgraded.
   */
  writeSnapshot(meta: DurableSnapshotMeta, chunks: AsyncIterable<Uint8Array>): Promise<void>

  /** Replaces the current state with the snapshot stored by `writeSnapshot`. */
  adopt(options: { readonly signal: AbortSignal }): Promise<void>
}

/** Whether a state machine manages its own persistence. */
export function isDurable<Result>(
  machine: StateMachine<Result> | DurableStateMachine<Result>,
): machine is DurableStateMachine<Result> {
  return 'persist' in machine
}
