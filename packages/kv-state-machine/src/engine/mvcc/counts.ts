/**
 * Operation counters of one state machine since its creation, with the rules of etcd's storage
 * metrics. They are not part of the replicated state: members with equal data may have different
 * counters.
 */
export interface KvCounts {
  /** Includes puts in transactions. */
  readonly puts: number
  /** Delete requests, and keys deleted by lease expiry. */
  readonly deletes: number
  /** All ranges read, including those for comparisons and for puts that need the previous pair. */
  readonly ranges: number
  /** Requests with more than one of these operations. */
  readonly txns: number
  /** Total size of keys and values in puts. */
  readonly putBytes: number
  /** Changes removed by compaction. */
  readonly compactedChanges: number
  /** Snapshots being read. */
  readonly openSnapshots: number
  /** The state is being replaced from a snapshot. */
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
  /** Puts, deletes and ranges up to the last {@link endTxn}. */
  #counted = 0

  /**
   * Ends a storage transaction in etcd's sense: it comprises everything counted since the last
   * call.
   */
  endTxn(): void {
    const counted = this.puts + this.deletes + this.ranges
    if (counted - this.#counted > 1) this.txns += 1
    this.#counted = counted
  }
}

/** Passes the chunks through, and counts the snapshot as open while they are read. */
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
