/** What a snapshot file or a data directory contains. */
import type { KvContents } from '@coracle/kv-state-machine'

/** With the names of etcdutl. */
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
  /** Sentences about what is damaged, and left out of the contents. A damaged file is refused instead. */
  readonly damage: readonly string[]
  /** A bare database, as of a stopped etcd: nothing shows whether its values are intact. */
  readonly lacksDigest: boolean
  /** Rejects with etcd's message unless a file ends with the SHA-256 of the preceding bytes. */
  checkDigest(): Promise<void>
  status(): Promise<SnapshotStatus>
  contents(): Promise<KvContents>
}
