import type { StoredSnapshot } from '../../contracts/storage.ts'
import type { SnapshotMeta } from '../../types.ts'

/**
 * How many bytes must be applied after a snapshot before the next one is worth its cost: this bounds
 * what snapshots write, however large the state is.
 */
export type SnapshotInterval = number

/**
 * The snapshots of a state machine (§7), in the storage or in the state machine itself. One of
 * `take` and `write` runs at a time.
 */
export interface StateSnapshots {
  /** `prepare` or `take` is reading the current state, which must not change meanwhile. */
  readonly isReadingState: boolean
  /** Begins the work that precedes `take`; undefined if none is left. */
  prepare?(): Promise<void> | undefined
  /** Whether `take` is possible now. Default: always. */
  canTake?(): boolean
  /**
   * Makes the current state the newest snapshot. Called between two calls of the state machine;
   * later commands are applied meanwhile, unless `isReadingState`.
   */
  take(meta: SnapshotMeta): Promise<SnapshotInterval>
  /**
   * Stores a received snapshot as the newest one, after the first `after` bytes, which were kept
   * when the chunks of an earlier call failed.
   */
  write(
    meta: SnapshotMeta,
    chunks: AsyncIterable<Uint8Array>,
    after: number,
  ): Promise<SnapshotInterval>
  /** Discards the bytes kept from a failed `write`. */
  dropUnfinished(): Promise<void>
  /** What the sender of an incremental snapshot may omit; null if snapshots are always whole. */
  base(): Uint8Array | null
  /** The newest snapshot, for a node with this base. */
  read(base?: Uint8Array): Promise<StoredSnapshot | null>
  /** Replaces the state by the newest snapshot. */
  restore(): Promise<void>
}
