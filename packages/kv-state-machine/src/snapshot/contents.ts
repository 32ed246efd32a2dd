/** The state as plain records, for conversion from and to the formats of other programs. */
import type { AuthState } from '../commands/auth-types.ts'
import type { MaybePromise } from '../tasks/task.ts'
import type { Alarm, KeyValue, Lease } from '../commands/types.ts'

/** A change in the history of the keys. */
export interface KvChange {
  /** Of a deletion, only the key and `modRevision` count. */
  readonly kv: KeyValue
  /** The index of the change within its revision, from 0. */
  readonly sub: number
  readonly isDeletion: boolean
}

/** Everything but the members of the cluster and their tokens. */
export interface KvContents {
  readonly revision: number
  /**
   * The compacted revision, -1 without a compaction. Changes up to it may include superseded ones,
   * which are ignored.
   */
  readonly compactRevision: number
  readonly auth: AuthState
  readonly alarms: readonly Alarm[]
  /** The phase of a migration in which a cluster with these contents begins. Default: none. */
  readonly migration?: 'copied' | 'following' | undefined
  /** Whether etcd wrote these contents. A cluster that begins with them remembers it. Default: false. */
  readonly isFromEtcd?: boolean | undefined
  /** Ordered by id. */
  leases(): MaybePromise<readonly Lease[]>
  /**
   * The history in order, in batches of limited size. Can be iterated repeatedly. Do not modify the
   * bytes, and copy those that you keep.
   */
  changes(): AsyncIterable<readonly KvChange[]>
  /**
   * Unpins the files of these contents; `changes` must not be called afterwards. Without this call,
   * the files stay until the contents are garbage.
   */
  close?(): void
}
