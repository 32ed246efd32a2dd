/** Common interface for reading snapshot files and data directories. */
import type { KvContents } from '@coracle/kv-state-machine'

/** Field names match etcdutl's. */
export interface SnapshotStatus {
  readonly hash: number
  readonly revision: number
  readonly totalKey: number
  readonly totalSize: number
  /** The storage version; empty if an etcd before 3.6 wrote the snapshot. */
  readonly version: string
}

/** An open file or data directory. */
export interface SnapshotSource extends AsyncDisposable {
  /**
   * Describes the corrupt data that was skipped while reading a data directory. Empty for snapshot
   * files, which are rejected if corrupt.
   */
  readonly damage: readonly string[]
  /** True for a raw database file, such as a stopped etcd's, whose values cannot be verified. */
  readonly lacksDigest: boolean
  /** Rejects with etcd's message unless a file ends with the SHA-256 of the preceding bytes. */
  checkDigest(): Promise<void>
  status(): Promise<SnapshotStatus>
  contents(): Promise<KvContents>
}
