import type { StoredSnapshot } from '../../contracts/storage.ts'
import type { SnapshotMeta } from '../../types.ts'

/**
 * How many bytes of commands must be applied between two snapshots. Limits write amplification when
 * the state is large.
 */
export type SnapshotInterval = number

/**
 * Common interface to snapshots (§7), whether the storage or the state machine holds them. `take`
 * and `write` never run concurrently.
 */
export interface StateSnapshots {
  /**
   * True while `prepare` or `take` is reading the live state. Commands must not be applied during
   * that time.
   */
  readonly isReadingState: boolean
  /** Starts any preparation required before `take`. Returns undefined if there is none. */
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
  /** The base for an incremental snapshot, or null if only full snapshots are supported. */
  base(): Uint8Array | null
  /** Reads the latest snapshot, incrementally if the receiver's `base` is given. */
  read(base?: Uint8Array): Promise<StoredSnapshot | null>
  /** Restores the state from the latest snapshot. */
  restore(): Promise<void>
}
