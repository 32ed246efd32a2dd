import type { StoredSnapshot } from '../../contracts/storage.ts'
import type { SnapshotMeta } from '../../types.ts'

/**
 * How many bytes the log must grow between two snapshots. The value increases with the snapshot
 * size, to limit write amplification.
 */
export type SnapshotInterval = number

/** The state machine failed to produce a snapshot. Nothing has changed, so the node can continue. */
export class SnapshotReadError extends Error {
  constructor(cause: unknown) {
    super(`the state machine failed to produce a snapshot (${String(cause)})`, { cause })
  }
}

/**
 * A common interface for snapshots kept in the Raft storage, snapshots kept by a durable state
 * machine, and sync points (§7). `take`, `sync` and `write` are never called concurrently.
 */
export interface StateSnapshots {
  /** True if the first snapshot must be taken as early as possible. */
  readonly needsInitial?: boolean
  /** False if the latest snapshot is only a sync point, which cannot be read. Default true. */
  readonly hasData?: boolean
  /**
   * True while `prepare` or `take` is reading the live state. Commands must not be applied during
   * that time.
   */
  readonly isReadingState: boolean
  /** Prepares the state machine for a snapshot. Returns undefined if no preparation is needed. */
  prepare?(): Promise<void> | undefined
  /** Whether a snapshot can be taken now. Assumed true if omitted. */
  canTake?(): boolean
  /**
   * Takes a snapshot of the current state. The state machine is idle when this is called. The node
   * continues to apply commands while the snapshot is written, unless `isReadingState` is true.
   * Any error other than a `SnapshotReadError`, here or in `prepare`, is fatal.
   */
  take(meta: SnapshotMeta): Promise<SnapshotInterval>
  /** Like `take`, but only makes the state durable where it is, without copying it. */
  sync?(meta: SnapshotMeta): Promise<SnapshotInterval>
  /**
   * Replaces the stored snapshot with a snapshot received from the leader. `after` is the byte
   * offset at which to resume an interrupted write.
   */
  write(
    meta: SnapshotMeta,
    chunks: AsyncIterable<Uint8Array>,
    after: number,
  ): Promise<SnapshotInterval>
  /** Discards the partial snapshot left by an interrupted `write`. */
  dropUnfinished(): Promise<void>
  /**
   * Returns a description of the local snapshot, which lets the leader send only the missing data.
   * Returns null if incremental snapshots are not supported.
   */
  base(): Uint8Array | null
  /**
   * Reads the latest snapshot. If `base` describes the receiver's snapshot, data that the receiver
   * already has may be omitted.
   */
  read(base?: Uint8Array): Promise<StoredSnapshot | null>
  /** Restores the state from the latest snapshot. */
  restore(): Promise<void>
}
