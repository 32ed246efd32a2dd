import type { AppendBatch, SnapshotMeta, Storage } from '@coracle/raft-core'
import type { DiskView } from '../observers/observer.ts'
import type { DiskConditions } from './conditions.ts'

/** Callbacks that report disk events until the node stops. */
export interface DiskHooks {
  /** Called when a write becomes durable. */
  readonly persisted: (batch: AppendBatch) => void
  /** Called when a read detects corruption. */
  readonly corrupted: () => void
}

/** A node's disk, which persists across restarts. */
export interface Disk extends DiskView {
  conditions: DiskConditions
  /** The durable sync point of the node's database. `DiskView` reports it as a snapshot. */
  syncPoint: SnapshotMeta | null
  /** Called when a write becomes durable. */
  onDurable: (what: 'batch' | 'snapshot') => void
  open(hooks: DiskHooks): Storage
  /** Simulates power loss. Unsynced writes are lost, and calls to the open storage never settle. */
  crash(): void
  /** Flips a stored bit. The corruption is detected when the data is next read. */
  rot(): void
  /** Reverts all injected corruption. */
  repair(): void
  /** Stops injecting delays and failures. */
  endFaults(): void
}
