import type { NodeId, Storage } from '@coracle/raft-core'

/** The context passed to a custom storage factory. */
export interface StorageWorld {
  /** The node that owns the disk. */
  readonly id: NodeId
  /**
   * Simulates fsync with a seeded random delay. The storage must await this function before
   * applying a write, and must fail the write if the promise rejects. After a power loss, the
   * promise never settles.
   */
  readonly sync: () => Promise<void>
  /**
   * Simulates a read, or the time until a durable write is reported, with a short seeded delay. It
   * never rejects. After a power loss, the promise never settles. The simulator always provides it.
   */
  readonly delay?: () => Promise<void>
}

/**
 * A node's disk, which persists across restarts. For an example, see `memoryDisk` in
 * storage-memory.
 */
export interface TestedDisk {
  /**
   * Opens a `Storage` with the data persisted so far. Called again each time the node restarts
   * after a shutdown or crash.
   */
  open(): Storage
  /** Simulates power loss. Must discard unsynced data. The open storage is not used again. */
  crash(): void
}
