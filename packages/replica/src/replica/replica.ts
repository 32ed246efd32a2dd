import type { Member } from '@coracle/cluster'
import type { LogIndex, NodeId, Peer, ReadOptions, Role, Waiting } from '@coracle/raft-core'
import type { Calls } from '../calls.ts'
import type { Alarm } from '../local/alarms.ts'

/** Extracts the state type from a state machine definition. Other types are returned unchanged. */
export type StateIn<Subject> = Subject extends {
  readonly initial: () => infer State
  readonly commands: unknown
}
  ? // Fall back to `never` if the state type is unknown. Otherwise, generic code could not assign `StateIn<Subject>` to `Subject`.
    unknown extends State
    ? never
    : State
  : Subject

/** Extracts the type of `commands` from a state machine definition. */
export type CommandsIn<Subject> = Subject extends { readonly commands: infer Own } ? Own : unknown

/** Options for a selector in `read` and `watch`. */
export interface SelectOptions {
  /**
   * Whether the selector's changes to the state are discarded. Default true. With false, it receives
   * the state instead of a proxy, which makes large scans much faster, but a change corrupts the state.
   */
  readonly isolated?: boolean | undefined
}

/**
 * A replica of a state machine. All methods work on both leaders and followers. Write the type as
 * `Replica<typeof machine>`, or pass the state and command types explicitly.
 */
export interface Replica<State, Own = CommandsIn<State>> extends Omit<
  Member,
  'node' | 'retire' | 'defragment'
> {
  /**
   * The state machine's commands. A call resolves with a copy of the result once the command is
   * committed, and a majority has computed the same results and changes. The command is applied exactly once if the call resolves, and at
   * most once otherwise. Concurrent calls may be applied in any order.
   *
   * Operational failures reject with a {@link ReplicaError}. If the argument is unencodable,
   * oversized or invalid, the call rejects with a TypeError or RangeError and the command is not
   * applied. A TypeError with code `INVALID_RESULT` means that the command was applied but its
   * result is unencodable or too large.
   */
  readonly commands: Calls<Own>

  /**
   * Runs `selector` on the state and returns a copy of its result. The selector cannot change
   * the state. Reads are linearizable by default, so they observe every call completed on any
   * replica. Rejects with `UNAVAILABLE` if there is no quorum, or with the selector's error.
   */
  read<Value>(
    selector: (state: StateIn<State>) => Value,
    options?: ReadOptions & SelectOptions,
  ): Promise<Value>

  /**
   * Yields a copy of the selector's result immediately, and again whenever the result changes on
   * this replica. A slow consumer skips to the latest value. Finishes when the replica closes, and
   * throws if the replica fails.
   */
  watch<Value>(
    selector: (state: StateIn<State>) => Value,
    options?: Waiting & SelectOptions,
  ): AsyncIterable<Value>

  /** Returns this replica's status without contacting other members. */
  status(): LocalStatus

  /**
   * Shuts down gracefully: rejects new calls, drains pending calls for up to five election
   * timeouts, takes a snapshot and transfers leadership. The replica remains a cluster member and
   * can be restarted. Equivalent to disposing the replica.
   */
  close(): Promise<void>
}

export interface ReplicaStatus {
  readonly id: NodeId
  readonly role: Role
  /** The leader's id, or null if unknown. */
  readonly leader: NodeId | null
  readonly members: readonly MemberStatus[]
  /** The active state machine version. */
  readonly version: number
  /** The last measured size of the encoded state, including timers and idempotency keys. */
  readonly stateBytes: number
  readonly alarms: readonly Alarm[]
}

export interface LocalStatus extends ReplicaStatus {
  /**
   * Index of the last log entry applied on this replica. Pass
   * `consistency: { atLeast: appliedIndex }` to a read on any replica to get read-your-writes
   * consistency without contacting the leader.
   */
  readonly appliedIndex: LogIndex
}

export interface MemberStatus extends Peer {
  readonly isVoter: boolean
  /**
   * The newest state machine version that the member supports, or null if the member has not
   * started yet.
   */
  readonly version: number | null
  /** Replication lag in log entries. Reported only by the leader. */
  readonly lag?: number
  /** Milliseconds since the member last responded. Reported only by the leader. */
  readonly silentMs?: number
}
