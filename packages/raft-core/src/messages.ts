/**
 * Defines the messages exchanged between nodes, with one interface per RPC (Fig. 2 and 13).
 * {@link Message} is their union.
 *
 * Every message starts with the same four fields in the same order. `term` is always the sender's
 * current term, so the same term check applies to all messages (Rules for Servers).
 */
import type {
  ClusterId,
  Entry,
  LogIndex,
  Membership,
  NodeId,
  Position,
  SnapshotMeta,
  Term,
} from './types.ts'

/**
 * The cluster id that leaders and candidates include in their messages. Nodes reject messages from
 * other clusters.
 */
interface WithClusterId {
  /** The sender's cluster id. Omitted if the id is unknown or the sender runs an older release. */
  readonly clusterId?: ClusterId
}

/**
 * Leaders and candidates include their address in messages, so that a receiver with an outdated
 * membership can still reply.
 */
interface WithAddress extends WithClusterId {
  /** The sender's address, or an empty string if unknown. */
  readonly address: string
}

/**
 * Confirms that the leader appended the first `accepted` commands of a {@link Propose}, starting at
 * position `first`.
 */
export interface Receipt {
  /** The follower that forwarded the batch. */
  readonly node: NodeId
  readonly id: number
  readonly accepted: number
  readonly first: Position
}

/**
 * Records which log entries came from which forwarded batch. A follower uses these records to find
 * its own commands in the log, even after a leader change.
 */
export interface Receipts {
  /**
   * `batches` lists every forwarded batch at or after this log index. Earlier batches may be
   * missing from the list.
   */
  readonly completeFrom: LogIndex
  readonly batches: readonly Receipt[]
  /**
   * Set if the leader deduplicates resent batches (see {@link BatchCopy}). Omitted by earlier
   * versions.
   */
  readonly recognizesCopies?: true
}

interface WithReceipts {
  /**
   * The log positions of proposal batches forwarded by followers. Added by the node rather than the
   * protocol layer, and omitted by older releases. The presence of this field also guarantees that
   * the leader rejects {@link Propose} messages from other terms.
   */
  readonly receipts?: Receipts
}

/**
 * Followers include their priority in replies, so that the leader can transfer leadership to a
 * higher-priority node.
 */
interface WithPriority {
  /** The sender's `leaderPriority`, or 0 while it is unable to serve as leader. Defaults to 1. */
  readonly priority?: number
}

interface Header<Type extends string> {
  readonly type: Type
  readonly from: NodeId
  readonly to: NodeId
  readonly term: Term
}

/**
 * Checks whether the receiver would vote for the sender in `term + 1`, without incrementing the
 * term (thesis 9.6).
 */
export interface PreVote extends Header<'pre-vote'>, WithAddress {
  readonly lastLog: Position
  /** The sender's `leaderPriority`. Omitted by older versions, which do not support priorities. */
  readonly priority?: number
}

export interface PreVoteReply extends Header<'pre-vote-reply'> {
  readonly granted: boolean
}

/** Sent by candidates to gather votes (Fig. 2). */
export interface RequestVote extends Header<'request-vote'>, WithAddress {
  readonly lastLog: Position
  /**
   * True if a leadership transfer started this election. Nodes may then vote even though they have
   * an active leader (thesis 3.10).
   */
  readonly transfer: boolean
}

export interface RequestVoteReply extends Header<'request-vote-reply'> {
  readonly granted: boolean
}

/** Sent by the leader to replicate entries (Fig. 2). */
export interface AppendEntries extends Header<'append-entries'>, WithClusterId, WithReceipts {
  /** The position just before `entries`. */
  readonly prevLog: Position
  readonly entries: readonly Entry[]
  readonly commitIndex: LogIndex
  /**
   * The sequence number of the leader's latest heartbeat. The follower echoes this number to
   * confirm the sender's leadership.
   */
  readonly round: number
}

export interface AppendEntriesReply extends Header<'append-entries-reply'>, WithPriority {
  readonly accepted: boolean
  /**
   * On success, the last index at which the follower's log is known to match the leader's. On
   * rejection, the `prevLog.index` of the rejected request.
   */
  readonly index: LogIndex
  /** On rejection, the last position at which the logs may match (end of §5.3). */
  readonly hint: Position
  readonly round: number
}

/**
 * Sends the leader's commit index to a follower. No reply is needed: if this message is lost, the
 * next AppendEntries or heartbeat also carries the commit index.
 */
export interface Commit extends Header<'commit'> {
  /** The leader's commit index, capped at the follower's last acknowledged entry. */
  readonly commitIndex: LogIndex
}

/** Resets the followers' election timers, announces the commit index, and confirms leadership. */
export interface Heartbeat extends Header<'heartbeat'>, WithAddress, WithReceipts {
  /** The leader's commit index, capped at the follower's last acknowledged entry. */
  readonly commitIndex: LogIndex
  readonly round: number
}

export interface HeartbeatReply extends Header<'heartbeat-reply'>, WithPriority {
  readonly round: number
  /**
   * The lease duration in milliseconds, or 0 if leases are disabled (thesis 6.4.1). The follower
   * will not vote for this long after receiving the heartbeat, measured on its own clock.
   */
  readonly promiseMs: number
}

/** Starts a snapshot transfer (Fig. 13). The reply is an {@link AppendEntriesReply}. */
export interface InstallSnapshot extends Header<'install-snapshot'>, WithClusterId {
  readonly meta: SnapshotMeta
  /**
   * Set if the sender supports incremental snapshots, which omit data that the receiver already
   * has.
   */
  readonly incremental?: true
}

/**
 * Makes the receiver campaign immediately: the last step of a leadership transfer (thesis 3.10).
 */
export interface TimeoutNow extends Header<'timeout-now'> {}

/** Sent by a follower to request a read index for a linearizable read (thesis 6.4). */
export interface ReadIndex extends Header<'read-index'> {
  /** A unique request id, chosen by the sender. */
  readonly id: number
}

export interface ReadIndexReply extends Header<'read-index-reply'> {
  readonly id: number
  /**
   * The index to apply before serving the read, or -1 if the responder is not the leader or has too
   * many pending reads.
   */
  readonly index: LogIndex
}

/** Identifies one attempt to send a forwarded batch. */
export interface BatchCopy {
  /** The attempt number, starting at 1. */
  readonly number: number
  /**
   * The follower's commit index when it first sent the batch. The leader only needs to search for a
   * duplicate after this index.
   */
  readonly after: LogIndex
}

/** Proposals that a follower forwards to the leader (§8). */
export interface Propose extends Header<'propose'> {
  /** The id of this batch, chosen by the sender and never reused. */
  readonly id: number
  readonly commands: readonly Uint8Array[]
  /**
   * Retry metadata. Omitted if the batch will never be resent or the sender runs an older release.
   */
  readonly copy?: BatchCopy
}

export interface ProposeReply extends Header<'propose-reply'> {
  readonly id: number
  /**
   * How many commands the leader appended, counting from the start of the batch. Their log indexes
   * are consecutive.
   */
  readonly accepted: number
  /**
   * The log position of the first command. The index is 0 if that command exceeds the leader's size
   * limit.
   */
  readonly first: Position
}

/**
 * Notifies a node that it was removed from the cluster. The node may have been down at the time, so
 * this message is sent in reply to any request from a removed node.
 */
export interface Removed extends Header<'removed'> {
  /** The index of the committed log entry that contains `membership`. */
  readonly index: LogIndex
  readonly membership: Membership
}

/** Reports a cluster id mismatch to a leader or candidate. */
export interface OtherCluster extends Header<'other-cluster'> {
  readonly clusterId: ClusterId
}

/** Reports a member's new address to the leader when the address in the membership is outdated. */
export interface Moved extends Header<'moved'> {
  readonly address: string
}

export type Message =
  | PreVote
  | PreVoteReply
  | RequestVote
  | RequestVoteReply
  | AppendEntries
  | AppendEntriesReply
  | Commit
  | Heartbeat
  | HeartbeatReply
  | InstallSnapshot
  | TimeoutNow
  | ReadIndex
  | ReadIndexReply
  | Propose
  | ProposeReply
  | Removed
  | OtherCluster
  | Moved

export type MessageType = Message['type']
