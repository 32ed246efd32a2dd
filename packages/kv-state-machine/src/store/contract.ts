/** The typed key-value API. Its names and request shapes follow `@coracle/etcd-client`. */
import type { Closable, StartedNode, StartOptions, Waiting } from '@coracle/raft-core'
import type { KeyValue, KvResult } from '../commands/types.ts'
import type { KvStateMachine } from '../machine/contract.ts'
import type { AutoCompaction } from '../maintenance/compaction-policy.ts'

/** The options of `startNode`, with a key-value state machine. */
export interface KvStoreOptions extends StartOptions<KvResult> {
  /** A new `kvStateMachine()` or `durableKvStateMachine(files)`. */
  readonly stateMachine: KvStateMachine
  /**
   * History retention for watches and historical reads. `false` disables compaction. Default: five
   * minutes.
   */
  readonly autoCompaction?: AutoCompaction | false | undefined
}

/**
 * A replicated key-value store. All methods can be called on any member, not only the leader.
 *
 * Methods can reject with:
 * - TypeError or RangeError for invalid arguments. The request had no effect.
 * - {@link KvError} if the state machine rejected the request. The request had no effect.
 * - `RaftError` if replication failed. The error code indicates whether a write may have been
 *   applied.
 *
 * An aborted write may still be applied.
 */
export interface KvStore extends Closable {
  /**
   * The underlying Raft node. Use it to get the node's status, take snapshots and change
   * membership.
   */
  readonly node: StartedNode<KvResult>
  /** Sets a key. With `lease`, the key is deleted when that lease expires or is revoked. */
  put(
    key: KvBytes,
    value: KvBytes,
    options?: Waiting & { readonly lease?: KvLease | bigint | undefined },
  ): Promise<{ readonly revision: number }>
  /** Reads a key, and returns null if it does not exist. The read is linearizable by default. */
  get(key: KvBytes, options?: Omit<KvRangeOptions, 'limit' | 'after'>): Promise<KvPair | null>
  /**
   * Reads a range of keys at a single revision, sorted bytewise. The read is linearizable by
   * default.
   */
  range(keys: KvKeys, options?: KvRangeOptions): Promise<KvRange>
  /** Deletes keys atomically and returns the number deleted. */
  delete(
    keys: KvKeys,
    options?: Waiting,
  ): Promise<{ readonly deleted: number; readonly revision: number }>
  /** Atomically executes `success` if all comparisons hold, and `failure` otherwise. */
  txn(txn: KvTxn, options?: Waiting): Promise<KvTxnOutcome>
  /**
   * Watches keys, yielding each change exactly once and in order. By default, the watch starts
   * after this member's current revision.
   *
   * A slow consumer catches up from history. If that history has been compacted, the iterator
   * throws `COMPACTED`. It throws `STOPPED` if the node fails or is removed, and finishes normally
   * when the signal is aborted or the store is closed.
   */
  watch(
    keys: KvKeys,
    options?: Waiting & { readonly startRevision?: number | undefined },
  ): AsyncIterableIterator<KvEvent>
  readonly leases: {
    /**
     * Creates a lease. `ttlSeconds` must be a positive integer. A TTL shorter than 1.5 election
     * timeouts is increased to that minimum.
     */
    grant(ttlSeconds: number, options?: Waiting): Promise<KvLease>
    /** Renews a lease and returns its TTL. Rejects with `LEASE_NOT_FOUND` if it has expired. */
    renew(lease: KvLease | bigint, options?: Waiting): Promise<number>
    /** Deletes the lease and its keys. Succeeds even if the lease no longer exists. */
    revoke(lease: KvLease | bigint, options?: Waiting): Promise<void>
  }
  /** Closes the node and all watches. Close the storage and the transport afterwards. */
  close(): Promise<void>
}

/** A key or a value. Strings are encoded as UTF-8. A key must not be empty. */
export type KvBytes = string | Uint8Array

/** A single key, or all keys with a prefix. The empty prefix selects every key. */
export type KvKeys = KvBytes | { readonly prefix: KvBytes }

/**
 * A key-value pair with its metadata. The byte arrays are copies, so they are safe to modify.
 *
 * In JSON, the key and value appear as `keyText` and `text` if they are valid UTF-8, and as
 * base64-encoded `key` and `value` otherwise. The lease id becomes a decimal string.
 */
export interface KvPair extends KeyValue {
  /** The key, decoded as UTF-8. */
  readonly keyText: string
  /** The value, decoded as UTF-8. */
  readonly text: string
}

export interface KvRangeOptions extends Waiting {
  /**
   * The read consistency level. Pass `{ maxLagMs }` to allow stale reads, with a maximum staleness
   * in milliseconds. Default `linearizable`.
   */
  readonly consistency?: 'linearizable' | { readonly maxLagMs: number }
  /** The maximum number of pairs, at least 1. Default: no limit. */
  readonly limit?: number | undefined
  /** Returns only keys after this key. For pagination, pass the last key of the previous page. */
  readonly after?: KvBytes | undefined
  /**
   * The revision to read at, which must be at least 1. If it is unavailable, the read rejects with
   * `COMPACTED` or `FUTURE_REVISION`.
   */
  readonly revision?: number | undefined
}

export interface KvRange {
  readonly pairs: readonly KvPair[]
  /** Whether `limit` truncated the result. */
  readonly more: boolean
  /** The revision of the read. To follow later changes, watch from `revision + 1`. */
  readonly revision: number
}

/**
 * An atomic if/then/else transaction. Each list is limited to 1,000 items, and a branch must not
 * write the same key twice.
 */
export interface KvTxn {
  readonly compare?: readonly KvCondition[]
  readonly success?: readonly KvOperation[]
  readonly failure?: readonly KvOperation[]
}

/**
 * A transaction condition on one field of a key. The operator is given by `is`, and defaults to
 * `=`. If the key does not exist, its version and revisions are treated as 0, and value comparisons
 * are false.
 */
export type KvCondition = { readonly key: KvBytes; readonly is?: '=' | '!=' | '<' | '>' } & (
  | { readonly value: KvBytes }
  | { readonly version: number }
  | { readonly createRevision: number }
  | { readonly modRevision: number }
)

export type KvOperation =
  | {
      readonly put: KvBytes
      readonly value: KvBytes
      readonly lease?: KvLease | bigint | undefined
    }
  | { readonly delete: KvKeys }
  | { readonly get: KvKeys }

export interface KvTxnOutcome {
  /** Whether all comparisons were true. */
  readonly succeeded: boolean
  /** The pairs read by each executed operation. Writes produce an empty array. */
  readonly results: readonly (readonly KvPair[])[]
  readonly revision: number
}

export interface KvEvent {
  readonly type: 'put' | 'delete'
  /** The key-value pair after the change. For a delete, only the key and `modRevision` are set. */
  readonly pair: KvPair
}

export interface KvLease {
  readonly id: bigint
  /** The granted time to live, in seconds. */
  readonly ttl: number
}
