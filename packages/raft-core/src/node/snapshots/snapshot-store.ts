import type { LogIndex, Position, SnapshotMeta } from '../../types.ts'
import type { Counter } from './snapshot-stream.ts'
import type { Scheduler } from '../scheduling/scheduler.ts'
import type { SnapshotInterval, StateSnapshots } from './state-snapshots.ts'

/** A partially received snapshot, kept so that the leader can resume the transfer. */
export interface Unfinished extends Readonly<Counter> {
  readonly position: Position
  /** The tick at which the partial snapshot expires. */
  readonly keptUntil: number
}

/** Manages a node's snapshots (§7). Only one write runs at a time. */
export class SnapshotStore {
  readonly #snapshots: StateSnapshots
  readonly #scheduler: Scheduler
  #newest: SnapshotMeta | null
  #interval: SnapshotInterval
  #unfinished: Unfinished | null = null
  #isCorrupt = false
  /** Resolves when the current snapshot write finishes, even if the write fails. */
  #writing: Promise<unknown> | null = null

  constructor(
    snapshots: StateSnapshots,
    scheduler: Scheduler,
    newest: { readonly meta: SnapshotMeta | null; readonly interval: SnapshotInterval },
  ) {
    this.#snapshots = snapshots
    this.#scheduler = scheduler
    this.#newest = newest.meta
    this.#interval = newest.interval
  }

  /** The metadata of the latest snapshot. */
  get newest(): SnapshotMeta | null {
    return this.#newest
  }

  /** False if the latest snapshot cannot be read, because it is only a sync point or is corrupt. */
  get hasData(): boolean {
    return (this.#snapshots.hasData ?? true) && !this.#isCorrupt
  }

  /** Reports a corrupt snapshot. It has no effect if that snapshot has been replaced. */
  noteCorrupt({ index }: Position): void {
    if (index === this.index) this.#isCorrupt = true
  }

  /** The last index of the latest snapshot. */
  get index(): LogIndex {
    return this.#newest?.position.index ?? 0
  }

  /**
   * How many bytes the log must grow before the next snapshot. 0 if there is no snapshot yet or its
   * size is unknown.
   */
  get interval(): SnapshotInterval {
    return this.#interval
  }

  /**
   * A description of the local snapshot, which lets the leader send only the missing data. Null if
   * incremental snapshots are not supported.
   */
  get base(): Uint8Array | null {
    return this.#snapshots.base()
  }

  get unfinished(): Unfinished | null {
    return this.#unfinished
  }

  get isWriting(): boolean {
    return this.#writing !== null
  }

  /** Resolves when the write in progress has succeeded or failed. */
  async idle(): Promise<void> {
    await this.#writing
  }

  /** Takes a snapshot of the current state. Any partial snapshot must be discarded first. */
  take(meta: SnapshotMeta): Promise<void> {
    return this.#replace(meta, this.#snapshots.take(meta))
  }

  /** Like `take`, but stores no data if the state machine has sync points. */
  sync(meta: SnapshotMeta): Promise<void> {
    return this.#replace(meta, this.#snapshots.sync?.(meta) ?? this.#snapshots.take(meta))
  }

  /**
   * Stores a snapshot received from the leader. `after` is the number of bytes kept from an
   * interrupted transfer, or 0 to start from the beginning.
   */
  write(meta: SnapshotMeta, chunks: AsyncIterable<Uint8Array>, after: number): Promise<void> {
    this.#unfinished = null
    return this.#replace(meta, this.#snapshots.write(meta, chunks, after))
  }

  async #replace(meta: SnapshotMeta, work: Promise<SnapshotInterval>): Promise<void> {
    this.#interval = await this.#exclusively(work)
    this.#newest = meta
    this.#isCorrupt = false
  }

  /** Records a partially received snapshot, so that its transfer can resume. */
  keep(unfinished: Unfinished): void {
    this.#unfinished = unfinished
  }

  /** Discards the partial snapshot. */
  drop(): Promise<void> {
    this.#unfinished = null
    return this.#exclusively(this.#snapshots.dropUnfinished())
  }

  async #exclusively<Value>(work: Promise<Value>): Promise<Value> {
    this.#writing = Promise.allSettled([work])
    try {
      return await work
    } finally {
      this.#writing = null
      // The next snapshot may have become due in the meantime.
      this.#scheduler.request()
    }
  }
}
