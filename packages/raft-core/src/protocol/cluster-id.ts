import { decodeClusterId, encodeClusterId } from '../codec/records.ts'
import type { Message } from '../messages.ts'
import type { ClusterId, Entry, LogIndex, NodeId } from '../types.ts'
import { ignore, send } from './effects.ts'
import { membership, type RaftState } from './state.ts'

/**
 * Cluster ids prevent nodes from accepting messages from another cluster.
 *
 * Two clusters can have logs with equal terms and lengths but different commands, which Raft's
 * consistency check would not detect. The first leader therefore generates a random id and stores
 * it in the no-op entry that follows the initial membership. That entry is committed normally, so
 * all nodes agree on one id. Nodes that join later get the id from the leader. Clusters created by
 * older releases have no id, and skip the check.
 */
const CLUSTER_ID_INDEX: LogIndex = 2

const NO_DATA = new Uint8Array(0)

/**
 * Returns the payload for the no-op entry that a new leader appends. The cluster's first leader
 * stores a newly generated cluster id there. For later leaders, the payload is empty.
 */
export function noOpData(raft: RaftState): Uint8Array {
  if (raft.log.lastIndex + 1 !== CLUSTER_ID_INDEX) return NO_DATA
  return encodeClusterId(1 + Math.floor(raft.random() * (Number.MAX_SAFE_INTEGER - 1)))
}

/**
 * Records the cluster id if the given entry contains it. The id is not used until the entry is
 * committed.
 */
export function readClusterId(raft: RaftState, { index, type, data }: Entry): void {
  if (index === CLUSTER_ID_INDEX && type === 'no-op')
    setClusterId(raft, data.length === 0 ? null : decodeClusterId(data))
}

/**
 * Clears the cluster id if the entry that contains it is being truncated. The new leader may have
 * generated a different id.
 */
export function dropClusterId(raft: RaftState, from: LogIndex): void {
  if (from <= CLUSTER_ID_INDEX) setClusterId(raft, null)
}

/** The committed cluster id, or null. */
function clusterIdOf(raft: RaftState): ClusterId | null {
  return raft.commitIndex >= CLUSTER_ID_INDEX ? raft.clusterId : null
}

/** Returns the `clusterId` field to include in messages sent by a leader or candidate. */
export function ownCluster(raft: RaftState): { readonly clusterId?: ClusterId } {
  const clusterId = clusterIdOf(raft)
  return clusterId === null ? {} : { clusterId }
}

/** Adopts the leader's cluster id if this node does not have one yet. */
export function learnClusterId(raft: RaftState, message: Message): void {
  const clusterId = clusterIdIn(message)
  if (clusterId !== null && clusterIdOf(raft) === null) setClusterId(raft, clusterId)
}

function setClusterId(raft: RaftState, clusterId: ClusterId | null): void {
  if (raft.clusterId === clusterId) return
  raft.clusterId = clusterId
  raft.effects.ownerChanged = true
}

/** Whether the message is from another cluster. False if either cluster id is unknown. */
export function isForeign(raft: RaftState, message: Message): boolean {
  const own = clusterIdOf(raft)
  const theirs = clusterIdIn(message)
  return own !== null && theirs !== null && own !== theirs
}

/** The cluster id of the sender, or null if the message has none. */
function clusterIdIn(message: Message): ClusterId | null {
  return 'clusterId' in message ? (message.clusterId ?? null) : null
}

/**
 * Drops a message from another cluster and notifies the sender. This node keeps running, because
 * the sender may be the node that is misconfigured.
 */
export function rejectForeign(raft: RaftState, message: Message): void {
  const { id, term } = raft
  const { from } = message
  if (message.type === 'other-cluster') return markForeign(raft, from)
  ignore(raft, message, 'its sender belongs to another cluster')
  const clusterId = clusterIdOf(raft)
  if (clusterId !== null) send(raft, { type: 'other-cluster', from: id, to: from, term, clusterId })
}

/**
 * Marks a member as belonging to another cluster. The mark is cleared when the member sends a valid
 * message.
 */
function markForeign(raft: RaftState, id: NodeId): void {
  if (raft.foreignMembers.has(id) || !membership(raft).peers.some((peer) => peer.id === id)) return
  raft.foreignMembers.add(id)
  raft.trace?.({ type: 'peer-is-foreign', node: raft.id, term: raft.term, peer: id })
}
