import type { AppendBatch, Storage } from '@coracle/raft-core'
import type { DiskView } from '../observers/observer.ts'
import type { DiskConditions } from './conditions.ts'

/** Receives what happens on a disk during one life of its node. */
export interface DiskHooks {
  /** A write became durable. */
  readonly persisted: (batch: AppendBatch) => void
  /** A read failed, for the data is corrupt. */
  readonly corrupted: () => void
}

/** One node's disk, over all of its lives. */
export interface Disk extends DiskView {
  conditions: DiskConditions
  /** Called at the moment when a write becomes durable. */
  onDurable: (what: 'batch' | 'snapshot') => void
  open(hooks: DiskHooks): Storage
  /** Power loss: unsynced writes are lost, and the open storage never settles again. */
  crash(): void
  /** Bit rot: flips a stored bit, which the next read of it reveals. */
  rot(): void
  /** Restores every bit. */
  repair(): void
  /** Ends slowness and failures. */
  endFaults(): void
}
