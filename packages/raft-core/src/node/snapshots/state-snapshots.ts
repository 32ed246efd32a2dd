import type { StoredSnapshot } from '../../contracts/storage.ts'
import type { SnapshotMeta } from '../../types.ts'

/**
 * How many bytes of commands must be applied between two snapshots. Limits write amplification when
 * the state is large.
 */
export type SnapshotInterval = number

/**
 * Abstracts over where snapshots are kept: in the Raft storage or in a durable state machine (§7).
 * `take` and `write` never run concurrently.
 */
export interface StateSnapshots {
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
   * Takes a snapshot of the current state. Called while the state machine is idle. Later commands
   * are applied concurrently unless `isReadingState` is true.
   */
  take(meta: SnapshotMeta): Promise<SnapshotInterval>
  /**
   * Stores a received snapshot as the latest. `after` is the byte offset at which to resume an
   * interrupted write.
   */
  write(
    meta: SnapshotMeta,
    chunks: AsyncIterable<Uint8Array>,
    after: number,
  ): Promise<SnapshotInterval>
  /** Discards the bytes kept from a failed `write`. */
  dropUnfinished(): Promise<void>
  /**
   * Describes the local snapshot so that a sender can omit existing data. Returns null if
   * incremental snapshots are not supported.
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
