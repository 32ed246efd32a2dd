import type { Member, Operations } from '@coracle/cluster'
import type { LogIndex, NodeId, Peer, ReadOptions, Role, Waiting } from '@coracle/raft-core'
import type { Calls } from '../calls.ts'
import type { Alarm } from '../local/alarms.ts'

/** The state of a machine; any other type stands for itself. */
export type StateIn<Subject> = Subject extends {
  readonly initial: () => infer State
  readonly commands: unknown
}
  ? // With `never` here, generic code sees that a `StateIn<Subject>` is a `Subject`.
    unknown extends State
    ? never
    : State
  : Subject

/** The commands of a machine. */
export type CommandsIn<Subject> = Subject extends { readonly commands: infer Own } ? Own : unknown

/**
 * One copy of a replicated state. Everything works on every replica, leader or not. Name its type as
 * `Replica<typeof machine>`, or by the types of the state and the commands.
 */
export interface Replica<State, Own = CommandsIn<State>> extends Omit<Member, 'node'> {
  /**
   * The commands of the machine. A call resolves with a copy of the result when the command is
   * committed and this replica has applied it. It is applied exactly once if it resolves, and at most
   * once otherwise. Calls that overlap may be applied in any order.
   *
   * Rejects with a {@link ReplicaError}; with a TypeError or a RangeError for an argument that cannot
   * be encoded, is too large or fails its schema, which is not applied. A TypeError with the `code`
   * `INVALID_RESULT` means that the call was applied, but its result cannot be encoded or is too large.
   */
  readonly commands: Calls<Own>

  /**
   * Resolves with a copy of what `selector` returns, which should not change the state. By default
   * the read is linearizable: it sees every call that had resolved, at any replica. Rejects with
   * `UNAVAILABLE` without a majority, or with the error of the selector.
   */
  read<Value>(selector: (state: StateIn<State>) => Value, options?: ReadOptions): Promise<Value>

  /**
   * A copy of what `selector` returns, now and whenever it differs, as this replica applies the log.
   * A slow reader skips to the newest value. Ends when the replica is closed, and throws if it fails.
   */
  watch<Value>(selector: (state: StateIn<State>) => Value, options?: Waiting): AsyncIterable<Value>

  /** The current status of this replica, without contacting others. */
  status(): LocalStatus

  /**
   * Rejects new calls, waits up to five election timeouts for pending ones, takes a snapshot, hands
   * leadership over and stops. The replica stays a member: this is for restarts. The same as disposal.
   */
  close(): Promise<void>
}

/** The result of `startReplica`: a replica with health, backups and work on the leader. */
export interface RunningReplica<State, Own = CommandsIn<State>>
  extends Replica<State, Own>, Operations {}

export interface ReplicaStatus {
  readonly id: NodeId
  readonly role: Role
  /** The id of the leader; null if this replica knows none. */
  readonly leader: NodeId | null
  readonly members: readonly MemberStatus[]
  /** The running version of the machine. */
  readonly version: number
  /** The encoded size of the state, with timers and idempotency keys, when it was last measured. */
  readonly stateBytes: number
  readonly alarms: readonly Alarm[]
}

export interface LocalStatus extends ReplicaStatus {
  /**
   * The last entry that this replica has applied. After a call, a read with
   * `consistency: { atLeast: appliedIndex }` sees it at any replica, without asking the leader.
   */
  readonly appliedIndex: LogIndex
}

export interface MemberStatus extends Peer {
  readonly isVoter: boolean
  /** The newest version in its code; null until it has started. */
  readonly version: number | null
  /** The entries that it lacks, and the time since its last reply. Only the leader knows them. */
  readonly lag?: number
  readonly silentMs?: number
}
