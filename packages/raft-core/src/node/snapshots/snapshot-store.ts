import type { LogIndex, Position, SnapshotMeta } from '../../types.ts'
import type { Counter } from './snapshot-stream.ts'
import type { SnapshotInterval, StateSnapshots } from './state-snapshots.ts'

/** The received part of an interrupted snapshot transfer, kept so that the leader can resume. */
export interface Unfinished extends Readonly<Counter> {
  readonly position: Position
  /** The tick at which it is dropped. */
  readonly keptUntil: number
}

/** Access to the snapshots of one node, one write at a time (§7). */
export class SnapshotStore {
  readonly #snapshots: StateSnapshots
  #newest: SnapshotMeta | null
  #interval: SnapshotInterval
  #unfinished: Unfinished | null = null
  /** The write in progress. It never rejects. */
  #writing: Promise<unknown> | null = null

  constructor(
    snapshots: StateSnapshots,
    newest: { readonly meta: SnapshotMeta | null; readonly interval: SnapshotInterval },
  ) {
    this.#snapshots = snapshots
    this.#newest = newest.meta
    this.#interval = newest.interval
  }

  /** The metadata of the newest snapshot. */
  get newest(): SnapshotMeta | null {
    return this.#newest
  }

  /** The last index of the newest snapshot. */
  get index(): LogIndex {
    return this.#newest?.position.index ?? 0
  }

  /** The interval after the newest snapshot; 0 if there is none, or its cost is not known. */
  get interval(): SnapshotInterval {
    return this.#interval
  }

  /** What the sender of an incremental snapshot may omit; null if snapshots are always whole. */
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

  /** Takes a snapshot of the current state. Another one must not be unfinished. */
  take(meta: SnapshotMeta): Promise<void> {
    return this.#replace(meta, this.#snapshots.take(meta))
  }

  /**
   * Stores a received snapshot, resuming after its first `after` bytes. Discards any other
   * unfinished one.
   */
  write(meta: SnapshotMeta, chunks: AsyncIterable<Uint8Array>, after: number): Promise<void> {
    this.#unfinished = null
    return this.#replace(meta, this.#snapshots.write(meta, chunks, after))
  }

  async #replace(meta: SnapshotMeta, work: Promise<SnapshotInterval>): Promise<void> {
    this.#interval = await this.#exclusively(work)
    this.#newest = meta
  }

  /** Keeps the bytes received before the last write failed. */
  keep(unfinished: Unfinished): void {
    this.#unfinished = unfinished
  }

  /** Discards them. */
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
    }
  }
}
