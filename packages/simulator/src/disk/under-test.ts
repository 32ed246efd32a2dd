import type { NodeId, Storage } from '@coracle/raft-core'

/** The context passed to a custom storage factory. */
export interface StorageWorld {
  /** The node that owns the disk. */
  readonly id: NodeId
  /**
   * Simulates fsync. Await it before applying a write. Its latency is determined by the seed. It
   * rejects on a disk failure, in which case the write must fail, and never settles after a power
   * loss.
   */
  readonly sync: () => Promise<void>
}

/**
 * A node's disk, which persists across restarts. For an example, see `memoryDisk` in
 * storage-memory.
 */
export interface TestedDisk {
  /**
   * Opens a storage on the persisted data. Called again after the previous storage is disposed or
   * loses power.
   */
  open(): Storage
  /** Simulates power loss. Must discard unsynced data. The open storage is not used again. */
  crash(): void
}
