import { decodeMembership, encodeMembership } from '../codec/records.ts'
import type { PeerStatus } from '../protocol/progress.ts'
import type { Raft } from '../protocol/raft.ts'
import type { Role } from '../trace.ts'
import type { LogIndex, Membership, NodeId, Term } from '../types.ts'

/** The status of one node and its view of the cluster. */
export interface NodeStatus {
  readonly id: NodeId
  readonly role: Role
  readonly term: Term
  /** The leader of `term`; null if this node knows none. */
  readonly leader: NodeId | null
  /** Present while this voter elects a leader at once, because its leader's process has ended or it has just started. */
  readonly isLeaderDown?: true
  /** The first and last entry in the log; `firstIndex` is one more than `lastIndex` if it is empty. */
  readonly firstIndex: LogIndex
  readonly lastIndex: LogIndex
  /** The last entry that is durable on this node. */
  readonly durableIndex: LogIndex
  /** The last entry that this node knows to be committed. */
  readonly commitIndex: LogIndex
  /** The last entry that the state machine has applied. */
  readonly appliedIndex: LogIndex
  /** The last index of the newest stored snapshot; 0 if there is none. */
  readonly snapshotIndex: LogIndex
  /** The membership in effect on this node, committed or not (§6). */
  readonly membership: Membership
  /** The log index of the membership. */
  readonly membershipIndex: LogIndex
  /** This node was removed from the cluster and stops permanently. */
  readonly removed: boolean
  /** The replication progress of each peer; empty unless this node is the leader. */
  readonly peers: readonly PeerProgress[]
}

/** The replication progress of a peer. */
export interface PeerProgress extends PeerStatus {
  /** The snapshot transfer to it, or null. */
  readonly snapshot: SnapshotProgress | null
}

/** The progress of a snapshot transfer. */
export interface SnapshotProgress {
  /** The last index of the snapshot. */
  readonly index: LogIndex
  /** Includes the bytes that the follower had from an earlier transfer. */
  readonly sentBytes: number
  /** 0 until the follower has accepted the snapshot. */
  readonly totalBytes: number
}

/** The part of the status that the node's snapshots provide. */
interface SnapshotStatus {
  readonly index: LogIndex
  sendingTo(peer: NodeId): SnapshotProgress | null
}

export function statusOf(raft: Raft, snapshots: SnapshotStatus): NodeStatus {
  return {
    id: raft.id,
    role: raft.role,
    term: raft.term,
    leader: raft.leader,
    firstIndex: raft.firstIndex,
    lastIndex: raft.lastIndex,
    durableIndex: raft.durableIndex,
    commitIndex: raft.commitIndex,
    appliedIndex: raft.appliedIndex,
    snapshotIndex: snapshots.index,
    membership: exposed(raft.membership),
    membershipIndex: raft.membershipIndex,
    removed: raft.isRemoved,
    peers: raft.peers.map((peer) => ({ ...peer, snapshot: snapshots.sendingTo(peer.id) })),
    ...(raft.isLeaderDown ? { isLeaderDown: true } : {}),
  }
}

const copies = new WeakMap<Membership, Membership>()

/**
 * The copy of a membership that callers get: `voters.pop()` must not change the quorum. It is made
 * once, since the status is read often.
 */
export function exposed(membership: Membership): Membership {
  const known = copies.get(membership)
  if (known !== undefined) return known
  const copy = decodeMembership(encodeMembership(membership))
  copies.set(membership, copy)
  return copy
}
