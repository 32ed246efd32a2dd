/**
 * Counts operations since the state machine was created. The counters match etcd's storage metrics.
 * They are local to each member.
 */
export interface KvCounts {
  /** Number of puts, including those in transactions. */
  readonly puts: number
  /** Number of delete requests, plus keys deleted by lease expiry. */
  readonly deletes: number
  /** Number of range reads, including internal reads for comparisons and previous values. */
  readonly ranges: number
  /** Number of requests that performed more than one put, delete or range read. */
  readonly txns: number
  /** Total size of keys and values in puts. */
  readonly putBytes: number
  /** Number of key versions removed by compaction. */
  readonly compactedChanges: number
  /** Number of snapshots currently being read. */
  readonly openSnapshots: number
  /** True while a snapshot is being restored. */
  readonly isRestoring: boolean
}

export class Counts implements KvCounts {
  puts = 0
  deletes = 0
  ranges = 0
  txns = 0
  putBytes = 0
  compactedChanges = 0
  openSnapshots = 0
  isRestoring = false
  /** Total operation count at the last {@link endTxn}. */
  #counted = 0

  /**
   * Marks the end of a request. As in etcd's metrics, a request counts as a transaction if it
   * performed more than one operation.
   */
  endTxn(): void {
    const counted = this.puts + this.deletes + this.ranges
    if (counted - this.#counted > 1) this.txns += 1
    this.#counted = counted
  }
}

/** Wraps a snapshot stream so that it is counted in `openSnapshots` until it finishes. */
export async function* countedSnapshot<Chunk>(
  counts: Counts,
  chunks: AsyncIterable<Chunk>,
): AsyncGenerator<Chunk, void, undefined> {
  counts.openSnapshots += 1
  try {
    yield* chunks
  } finally {
    counts.openSnapshots -= 1
  }
}
