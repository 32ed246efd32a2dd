/**
 * The messages between nodes: one interface per RPC (Fig. 2 and 13), combined in {@link Message}.
 *
 * Every message starts with the same four fields in the same order. `term` is always the sender's
 * current term, so that the term rule (Rules for Servers) has no exception.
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
 * Sent by leaders and candidates, so that nodes of another cluster neither follow nor elect them.
 */
interface WithClusterId {
  /** The cluster id of the sender; missing if it does not know it, and in earlier versions. */
  readonly clusterId?: ClusterId
}

/**
 * Sent by leaders and candidates. The receiver may have missed that the sender joined, and needs
 * its address to reply.
 */
interface WithAddress extends WithClusterId {
  /** The address of the sender; empty if it does not know it. */
  readonly address: string
}

/** The leader has appended the first `accepted` commands of a {@link Propose}, from `first` on. */
export interface Receipt {
  /** The sender of the batch. */
  readonly node: NodeId
  readonly id: number
  readonly accepted: number
  readonly first: Position
}

/** Tells a follower which entries it forwarded, even if the leader that appended them is gone. */
export interface Receipts {
  /** An entry of the message from this index on that is in none of the batches was not forwarded. */
  readonly completeFrom: LogIndex
  readonly batches: readonly Receipt[]
  /** The leader appends no second {@link BatchCopy} of a batch. Missing in earlier versions. */
  readonly recognizesCopies?: true
}

interface WithReceipts {
  /**
   * Added by the node; missing in earlier versions. A leader that sends them appends a
   * {@link Propose} only in the term in which it was sent.
   */
  readonly receipts?: Receipts
}

/** Sent by followers, so that the leader can hand over to a preferred one. */
interface WithPriority {
  /** The sender's `leaderPriority`, or 0 while it could not serve as the leader. Missing means 1. */
  readonly priority?: number
}

interface Header<Type extends string> {
  readonly type: Type
  readonly from: NodeId
  readonly to: NodeId
  readonly term: Term
}

/**
 * Asks whether the receiver would vote for the sender in the term after `term`. Changes no term
 * (thesis 9.6).
 */
export interface PreVote extends Header<'pre-vote'>, WithAddress {
  readonly lastLog: Position
  /** The sender's `leaderPriority`. Missing in earlier versions, which rank candidates without it. */
  readonly priority?: number
}

export interface PreVoteReply extends Header<'pre-vote-reply'> {
  readonly granted: boolean
}

/** Sent by candidates to gather votes (Fig. 2). */
export interface RequestVote extends Header<'request-vote'>, WithAddress {
  readonly lastLog: Position
  /**
   * The leader requested this election, so a node that hears from the leader may still vote (thesis
   * 3.10).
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
  /** The leader's newest heartbeat round: a reply confirms its leadership as of that round. */
  readonly round: number
}

export interface AppendEntriesReply extends Header<'append-entries-reply'>, WithPriority {
  readonly accepted: boolean
  /**
   * Accepted: the log matches the leader's up to this index. Rejected: the `prevLog.index` that did
   * not match.
   */
  readonly index: LogIndex
  /** Rejected: the last position where the logs may match (§5.3, end). */
  readonly hint: Position
  readonly round: number
}

/**
 * Announces the commit index. Has no reply: appends and heartbeats carry the commit index too, so a
 * lost message does no harm.
 */
export interface Commit extends Header<'commit'> {
  /** At most the last entry that the follower has acknowledged. */
  readonly commitIndex: LogIndex
}

/** Resets the followers' election timers, announces the commit index, and confirms leadership. */
export interface Heartbeat extends Header<'heartbeat'>, WithAddress, WithReceipts {
  /** At most the last entry that the follower has acknowledged. */
  readonly commitIndex: LogIndex
  readonly round: number
}

export interface HeartbeatReply extends Header<'heartbeat-reply'>, WithPriority {
  readonly round: number
  /**
   * For this many milliseconds after the heartbeat arrived, by its own clock, the sender grants no
   * vote: the leader lease (thesis 6.4.1). 0 without leases.
   */
  readonly promiseMs: number
}

/** Starts a snapshot transfer (Fig. 13). The reply is an {@link AppendEntriesReply}. */
export interface InstallSnapshot extends Header<'install-snapshot'>, WithClusterId {
  readonly meta: SnapshotMeta
  /** The sender accepts a `base` from the receiver, and then omits what the receiver has. */
  readonly incremental?: true
}

/** Makes the receiver campaign at once: the last step of a leadership transfer (thesis 3.10). */
export interface TimeoutNow extends Header<'timeout-now'> {}

/** A follower requests a read index for a linearizable read (thesis 6.4). */
export interface ReadIndex extends Header<'read-index'> {
  /** Chosen by the sender, never reused. */
  readonly id: number
}

export interface ReadIndexReply extends Header<'read-index-reply'> {
  readonly id: number
  /**
   * The read may be served after this index is applied; -1 if the receiver is not the leader or has
   * too many reads.
   */
  readonly index: LogIndex
}

/** One of the times that a follower sends the same batch. */
export interface BatchCopy {
  /** Counts from 1. */
  readonly number: number
  /** The follower's commit index when it sent the first copy. None is appended at or before it. */
  readonly after: LogIndex
}

/** Proposals that a follower forwards to the leader (§8). */
export interface Propose extends Header<'propose'> {
  /** The id of this batch, chosen by the sender and never reused. */
  readonly id: number
  readonly commands: readonly Uint8Array[]
  /** Missing if the batch will not be sent again, as in earlier versions. */
  readonly copy?: BatchCopy
}

export interface ProposeReply extends Header<'propose-reply'> {
  readonly id: number
  /** The number of commands that were appended, from the first on, at consecutive indexes. */
  readonly accepted: number
  /** The position of the first one; index 0 if the first command is too large for the leader. */
  readonly first: Position
}

/**
 * Tells a removed node of its removal, as the reply to any of its requests. A node that was down
 * when it was removed learns it only this way, since it no longer receives the log.
 */
export interface Removed extends Header<'removed'> {
  /** The log index of `membership`, which is committed. */
  readonly index: LogIndex
  readonly membership: Membership
}

/**
 * Tells a leader or candidate of another cluster that the sender does not belong to its cluster.
 */
export interface OtherCluster extends Header<'other-cluster'> {
  readonly clusterId: ClusterId
}

/** A member reports its address to the leader, because the membership contains another one. */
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
