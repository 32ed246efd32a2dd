import type { Command, StateMachine } from '@coracle/raft-core'
import type { Access } from '../auth/auth-access.ts'
import type { Auth, AuthObserver, Identity } from '../commands/auth-types.ts'
import type { RangeInit, TxnInit } from '../commands/inits.ts'
import type {
  Alarm,
  KvFailure,
  KvResult,
  Lease,
  MemberAttributes,
  RangeResult,
  TxnResult,
} from '../commands/types.ts'
import type { DiskHealth } from '../engine/files/disk-health.ts'
import type { KvCounts } from '../engine/mvcc/counts.ts'
import type { LeaseObserver } from '../lease/lease-commands.ts'
import type { KvContents } from '../snapshot/contents.ts'
import type { KvHash } from '../snapshot/hash.ts'
import type { EventLoop } from '../tasks/scheduler.ts'
import type { WatchCounts, WatchStream, WatchStreamOptions } from '../watch/watch.ts'
import type { CooperativeKvStateMachine } from './cooperative-state-machine.ts'
import type { WorkObserver } from './work-observers.ts'

/**
 * The replicated key-value store, with reads that do not go through the log. They see the last
 * applied command; the caller must make sure that this is recent enough (read index).
 */
export interface KvStateMachine extends StateMachine<KvResult> {
  /** The revision of the last change; 1 for a new store. */
  readonly revision: number
  /** The last compacted revision, the lowest that can be read; -1 before the first compaction. */
  readonly compactRevision: number
  /** The number of live keys. */
  readonly keyCount: number
  /** Estimated size of the store in memory and in files, in bytes. */
  readonly size: number
  /** The estimated part of {@link size} that holds readable data. */
  readonly sizeInUse: number
  /** Operation counters of this member since it started. */
  readonly counts: KvCounts
  /** The faults of its disk. A store in memory has none. */
  readonly disk?: DiskHealth | undefined

  apply(commands: readonly Command[]): readonly KvResult[]

  /**
   * Reads an interval; all fields but `key` may be left out. Fails with FUTURE_REVISION or COMPACTED.
   * Values are views of the store: do not modify them.
   */
  range(request: RangeInit): RangeResult | KvFailure
  /**
   * Executes a read-only transaction. Throws a TypeError if a branch contains anything but ranges.
   */
  readTxn(request: TxnInit): TxnResult | KvFailure
  /** A frozen view of the whole state, for conversion to other formats. */
  contents(): KvContents
  /**
   * A checksum of the whole state: keys, history, members, leases, users. Equal on members that
   * have applied the same commands.
   */
  hash(): number
  /** etcd's HashKV: a checksum of the history up to `revision`, 0 or less for all of it. */
  hashKv(revision: number): KvHash | KvFailure
  /** The published attributes of all members, ordered by id. */
  members(): readonly MemberAttributes[]
  /** The published attributes of a member, or null. */
  member(id: string): MemberAttributes | null
  /** The active alarms, ordered by member. They cause some commands to be rejected. */
  alarms(): readonly Alarm[]
  /** The target version of a downgrade in progress; empty if there is none. */
  readonly downgradeTarget: string
  /**
   * Defragments a small part of the memory after compactions. Returns whether more remains.
   * Readable data does not change.
   */
  tidySome(): boolean
  /** All leases, ordered by id. */
  leases(): readonly Lease[]
  /** The lease with this id, or null. */
  lease(id: bigint): Lease | null
  /** The keys attached to a lease, in order; empty if the lease does not exist. */
  keysOfLease(id: bigint): readonly Uint8Array[]
  /** Subscribes to changes of leases. Returns the function to unsubscribe. */
  followLeases(observer: LeaseObserver): () => void
  /** The numbers of watch streams and watchers, and of watchers that read the history. */
  watchCounts(): WatchCounts
  /** Users and roles. */
  readonly auth: Auth
  /**
   * The permissions of a user (null: not authenticated), evaluated against the state at each call.
   */
  accessOf(identity: Identity | null): Access
  /** Subscribes to changes of authentication tokens. Returns the function to unsubscribe. */
  followAuth(observer: AuthObserver): () => void
  /** Subscribes to the execution of commands and ranges. Returns the function to unsubscribe. */
  followWork(observer: WorkObserver): () => void
  /** Opens a watch stream. Its watchers survive a restore, and end with the stream. */
  watchStream(options: WatchStreamOptions): WatchStream
  /**
   * The same state machine with cooperative scheduling, for a process that shares its event loop:
   * no operation blocks for more than a few milliseconds. `loop` is raft-core's environment, or the
   * part of it that is needed.
   */
  cooperative(loop: EventLoop): CooperativeKvStateMachine
}

/**
 * Compaction responds immediately and frees memory in the background. These options set the pace.
 * They have no other visible effect, so members may use different values.
 */
export interface KvStateMachineOptions {
  /** Changes that a compaction sweeps before it responds. Default 10,000. */
  readonly sweepAtOnce?: number
  /** Changes swept with each later command, at least 1. Default 16. */
  readonly sweepPerCommand?: number
  /**
   * Changes that watchers read from the history in one turn of the event loop, all together.
   * Default 1,000.
   */
  readonly replayPerTurn?: number
  /**
   * Approximate size of a batch of past events, in bytes; a revision is never split. Default 256
   * KiB.
   */
  readonly replayBatchBytes?: number
  /**
   * Results that are still being read retain compacted data. Beyond this many bytes, the oldest of
   * them expire. Default 256 MiB.
   */
  readonly maxHeldBytes?: number
  /** The unit in which the history is allocated and rewritten, in bytes. Default 256 KiB. */
  readonly segmentBytes?: number
  /**
   * The event loop of all reads and background work, which then share one queue. Default: that of each
   * call of `cooperative`.
   */
  readonly eventLoop?: EventLoop
  /**
   * Commands do not fetch the pairs that they only return, such as `prevKv`: a result has them in
   * `deferred`, and only the member that answers reads them. It must pin or fetch them as soon as it
   * has the result. Default false: `apply` waits for them.
   */
  readonly deferValues?: boolean
  /**
   * `apply` throws, which stops the node, at a command with a format, a kind or a flag that only a later
   * release has. Set it if members may run different releases, and the log has only commands of this
   * package. Default false: like a malformed command, it fails with `UNKNOWN_COMMAND`, and has no effect.
   */
  readonly stopAtUnknownCommand?: boolean
}
