/** Common interface for reading snapshot files and data directories. */
import type { KvContents } from '@coracle/kv-state-machine'

/** The output of `snapshot status`. Field names match etcdutl's. */
export interface SnapshotStatus {
  readonly hash: number
  readonly revision: number
  readonly totalKey: number
  readonly totalSize: number
  /** The storage version. Empty for snapshots from etcd 3.5 and earlier. */
  readonly version: string
}

/** An open file or data directory. */
export interface SnapshotSource extends AsyncDisposable {
  /**
   * Warnings about corrupted data that was skipped while reading a data directory. Always empty for
   * a snapshot file, where corruption is fatal.
   */
  readonly damage: readonly string[]
  /**
   * Whether the file has no SHA-256 trailer, as with a database file copied from an etcd data
   * directory.
   */
  readonly lacksDigest: boolean
  /**
   * Verifies the SHA-256 hash at the end of a snapshot file. Rejects if the hash is missing or
   * wrong.
   */
  checkDigest(): Promise<void>
  status(): Promise<SnapshotStatus>
  contents(): Promise<KvContents>
}
