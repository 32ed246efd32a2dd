import type { Storage, StoredSnapshot } from '../../contracts/storage.ts'
import { assert } from '../../errors.ts'
import type { Raft } from '../../protocol/raft.ts'
import type { SnapshotMeta } from '../../types.ts'
import type { Scheduler } from '../scheduler.ts'
import { encodeSyncPoint, type SyncedStateMachine } from '../sync-point.ts'
import { withClusterId } from './durable-state.ts'
import { discardSnapshot, type MemoryState } from './memory-state.ts'
import { type SnapshotInterval, SnapshotReadError, type StateSnapshots } from './state-snapshots.ts'

interface Dependencies {
  readonly raft: Pick<Raft, 'id' | 'clusterId'>
  readonly storage: Storage
  readonly machine: SyncedStateMachine
  /** Copies snapshots between the state machine and the storage. */
  readonly copies: MemoryState
  readonly scheduler: Scheduler
}

/**
 * Snapshot handling for a state machine that syncs its own database. The storage holds a snapshot
 * only temporarily, to send or restore it. It is discarded after the next sync point, and before the
 * log is compacted further, so a restart can always fall back on a snapshot that it finds.
 */
export class SyncedState implements StateSnapshots {
  readonly needsInitial = true
  readonly #parts: Dependencies
  /** The snapshot in the storage. A node discards any snapshot at startup. */
  #stored: SnapshotMeta | null = null
  #isSyncing = false

  constructor(parts: Dependencies) {
    this.#parts = parts
  }

  get hasData(): boolean {
    return this.#stored !== null
  }

  get isReadingState(): boolean {
    return this.#isSyncing || this.#parts.copies.isReadingState
  }

  async sync(meta: SnapshotMeta): Promise<SnapshotInterval> {
    const hadData = this.hasData
    this.#stored = null
    await this.#saveSyncPoint(meta)
    this.#resume()
    if (hadData) await discardSnapshot(this.#parts.storage)
    return 0
  }

  /**
   * Saves a sync point first, or a restart would restore the node's own snapshot. That must also precede
   * `prepareSnapshot`, which may capture the state (see `loadSyncPoint`).
   */
  async take(meta: SnapshotMeta): Promise<SnapshotInterval> {
    const { copies } = this.#parts
    await this.#saveSyncPoint(meta)
    let taking: Promise<SnapshotInterval>
    try {
      for (let work = copies.prepare(); work !== undefined; work = copies.prepare()) await work
      if (!copies.canTake()) throw new SnapshotReadError(new Error('canSnapshot returned false'))
      taking = copies.take(meta)
    } finally {
      this.#resume()
    }
    return await this.#store(meta, taking)
  }

  write(
    meta: SnapshotMeta,
    chunks: AsyncIterable<Uint8Array>,
    after: number,
  ): Promise<SnapshotInterval> {
    return this.#store(meta, this.#parts.copies.write(meta, chunks, after))
  }

  dropUnfinished(): Promise<void> {
    return this.#parts.copies.dropUnfinished()
  }

  base(): null {
    return null
  }

  read(): Promise<StoredSnapshot | null> {
    return this.#parts.copies.read()
  }

  async restore(): Promise<void> {
    const meta = this.#stored
    assert(meta !== null, 'the snapshot that replaces the log is stored')
    await this.#parts.copies.restore()
    await this.sync(meta)
  }

  async #store(meta: SnapshotMeta, writing: Promise<SnapshotInterval>): Promise<SnapshotInterval> {
    const interval = await writing
    this.#stored = meta
    return interval
  }

  /** Pauses commands until `#resume` is called. */
  async #saveSyncPoint(meta: SnapshotMeta): Promise<void> {
    const { raft, machine } = this.#parts
    this.#isSyncing = true
    await machine.saveSyncPoint(encodeSyncPoint(raft.id, withClusterId(meta, raft.clusterId)))
  }

  #resume(): void {
    this.#isSyncing = false
    this.#parts.scheduler.request()
  }
}
