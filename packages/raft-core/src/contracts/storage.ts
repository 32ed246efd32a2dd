import type {
  Entry,
  HardState,
  LogIndex,
  Owner,
  Position,
  SnapshotMeta,
  TermRun,
} from '../types.ts'

/**
 * A node's persistent state, which must survive a crash (Fig. 2; thesis 3.8).
 *
 * A storage holds the hard state, the log and the latest snapshot. It contains no Raft logic: it
 * writes each batch atomically and resolves once the batch is durable.
 *
 * The node calls `load` once, before any other method. At most one `append` or `compact` runs at a
 * time; `entries`, `readSnapshot` and one `writeSnapshot` may run concurrently. The caller must
 * dispose the storage after all calls complete and all snapshot iterators are exhausted or closed.
 *
 * Objects passed between the node and the storage must not be modified.
 *
 * A failed `append`, `compact` or `writeSnapshot` is fatal to the node and is not retried, because
 * the on-disk state is unknown after a failed write or fsync. The exception is a snapshot that does
 * not fit on the disk.
 */
export interface Storage extends AsyncDisposable {
  /**
   * Loads the persisted state. A new storage returns an empty log and no snapshot. A second call
   * rejects with a TypeError, which prevents two nodes from sharing one storage instance.
   *
   * If two processes can open the same data, `load` must lock it, and reject while another storage holds
   * the lock. Otherwise, a second process could store a rejection in a running member's storage. The lock
   * must last until the storage is disposed, even if another instance in the same process tries to load it.
   */
  load(): Promise<Stored>

  /**
   * Writes a batch atomically. Returns a promise that resolves once the batch is durable, or
   * undefined if the batch is already durable when the call returns.
   *
   * If the entries would leave a gap in the log or overwrite compacted entries, rejects with a
   * RangeError and writes nothing. Never throws synchronously.
   */
  append(batch: AppendBatch): Promise<void> | undefined

  /**
   * Reads as many entries of [from, to) as fit in `maxBytes` of data, but always at least one.
   * Rejects with `COMPACTED` if `from` was compacted, and with a RangeError if the range is empty
   * or extends past the end of the log. Reads are atomic with respect to concurrent `append` and
   * `compact` calls.
   */
  entries(
    from: LogIndex,
    to: LogIndex,
    options: { readonly maxBytes: number },
  ): Promise<readonly Entry[]>

  /**
   * Discards the entries up to and including `position`. The node calls this method only for
   * entries that are in the latest snapshot. Does nothing if the entries are already compacted.
   * Rejects with a RangeError if `position` is past the end of the log.
   *
   * Compaction need not be durable. Discarded entries may reappear after a crash, provided that the
   * log has no gaps.
   */
  compact(position: Position): Promise<void>

  /**
   * Replaces the snapshot atomically, and resolves once the new snapshot is durable. The log is
   * unchanged. If `chunks` throws, rejects with that error and keeps the old snapshot. Such an
   * error does not stop the node.
   *
   * The storage keeps the data written before the error, so that the write can be resumed. To
   * resume, call this method again with `after` set to the number of bytes already written. A wrong
   * offset rejects with a RangeError and has no effect. The partial data is discarded when a new
   * snapshot write starts, when `dropUnfinished` is called, or when the storage is reopened.
   *
   * If the snapshot does not fit, a storage should reject before the log runs out of space, with the code
   * `ENOSPC` or `EDQUOT` on the error or one of its causes. The node then calls `dropUnfinished`, which
   * should free the space, keeps running, and retries later.
   *
   * If `isDisposable` is true, the node can compact the log and restart without the snapshot. A storage
   * may then leave more space for the log, and may lose the snapshot when it is reopened on a full disk.
   */
  writeSnapshot(
    meta: SnapshotMeta,
    chunks: AsyncIterable<Uint8Array>,
    options?: { readonly after?: number; readonly isDisposable?: boolean },
  ): Promise<void>

  /**
   * Discards the partial data of an interrupted snapshot write. Must not be called while
   * `writeSnapshot` is running.
   */
  dropUnfinished(): Promise<void>

  /**
   * Opens the latest snapshot, or returns null if there is none. `chunks` stays readable even if a
   * newer snapshot is stored. Reading fails rather than returning corrupted data. Chunk boundaries
   * may differ from those written.
   */
  readSnapshot(): Promise<StoredSnapshot | null>

  /**
   * Returns the size of the storage's files, including space that is not freed yet. `node.metrics()` calls
   * it, and omits the sample if it throws or returns undefined.
   */
  bytesOnDisk?(): number | undefined

  /**
   * Returns the free space on the storage's volume, in bytes. If there is plenty, a node with large
   * commands keeps a longer log, and takes fewer snapshots. It does not if the method is missing, throws
   * or returns undefined.
   */
  freeBytes?(): number | undefined
}

/** A storage whose `append` always returns a promise. */
export interface AsyncStorage extends Storage {
  append(batch: AppendBatch): Promise<void>
}

/** The state returned by `load`. Includes membership entries, but no other log entries. */
export interface Stored {
  readonly hardState: HardState
  /**
   * The metadata of the latest snapshot, or null if there is none. The snapshot can be ahead of the
   * log if the node crashed while installing it.
   */
  readonly snapshot: SnapshotMeta | null
  /** The position of the last compacted entry, or `ORIGIN` if the log was never compacted. */
  readonly compacted: Position
  /** The last entry's index, or `compacted.index` if the log is empty. */
  readonly lastIndex: LogIndex
  /**
   * The terms of the log entries, run-length encoded and ordered by index. Empty if the log is
   * empty.
   */
  readonly termRuns: readonly TermRun[]
  /** Every entry of type `membership` in the log, in ascending order. */
  readonly memberships: readonly Entry[]
  /**
   * The ids of the node and cluster that own this storage, or null if not yet recorded. If an
   * implementation leaves this field undefined, a node cannot detect that it was started with
   * another node's storage.
   */
  readonly owner?: Owner | null
}

/**
 * A set of changes to write atomically. The fields are applied in the order in which they are
 * declared.
 */
export interface AppendBatch {
  /**
   * If set, the storage discards the entire log, and the next entry follows this position. Used
   * when installing a snapshot.
   */
  readonly reset: Position | null
  /**
   * Consecutive entries to append; may be empty. Existing entries at or after the first new index
   * are truncated.
   */
  readonly entries: readonly Entry[]
  readonly hardState: HardState | null
  /** The node and cluster that this storage belongs to. Omitted if unchanged. */
  readonly owner?: Owner
}

/** A stored snapshot. `chunks` can be read only once. */
export interface StoredSnapshot {
  readonly meta: SnapshotMeta
  /** The snapshot size in bytes. */
  readonly bytes: number
  readonly chunks: AsyncIterable<Uint8Array>
}
