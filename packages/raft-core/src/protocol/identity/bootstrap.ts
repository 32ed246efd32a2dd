import type { Message, PreVote, RequestVote } from '../../messages.ts'
import type { NodeId } from '../../types.ts'
import { isVoter } from '../state/quorum.ts'
import { membership, type RaftState } from '../state/state.ts'
import { CLUSTER_ID_INDEX, saveClusterId } from './cluster-id.ts'

/**
 * Keeps new nodes from bootstrapping a second cluster next to an existing one. For example, A has
 * run alone, and B and C start with the membership A, B, C. If they trust an empty storage (see
 * founding.ts), they are a quorum of that list, and could elect a leader and serve an empty state.
 *
 * A new node therefore probes the other initial members, and a member of an existing cluster
 * replies with its cluster id. From then on, the new node takes no part in a first election. It
 * persists the id, so the rule still holds if the peer stops or the node restarts. The rule costs a
 * correct cluster nothing: once the id is committed, no node without it can be elected (§5.4.1).
 */

/**
 * How long peers that do not reply to probes can delay bootstrap, in election timeouts. Peers that
 * are known to be down cause no delay. The first write still succeeds within its default timeout.
 */
const REPLY_TIMEOUTS = 4

/** Whether this node is an initial member that has not yet received an entry from a leader. */
function isBootstrapping(raft: RaftState): boolean {
  return raft.log.lastIndex < CLUSTER_ID_INDEX && isVoter(membership(raft), raft.id)
}

/** Whether this node has learned of an existing cluster, and must not bootstrap another. */
export function isBootstrapBlocked(raft: RaftState): boolean {
  return raft.clusterId !== null && isBootstrapping(raft)
}

/** Whether this node may start a first election, or grant a pre-vote for one. */
export function mayBootstrap(raft: RaftState): boolean {
  if (!isBootstrapping(raft)) return true
  const { awaited, waitedTicks, soleFounderTicks } = raft.bootstrap
  const isWaiting = awaited.size > 0 && waitedTicks < REPLY_TIMEOUTS * raft.options.electionTicks
  return !isWaiting && soleFounderTicks === 0 && !isBootstrapBlocked(raft)
}

/** Whether the candidate has no entry from any leader, so that it would bootstrap a new cluster. */
export function isFirstElection({ lastLog }: PreVote | RequestVote): boolean {
  return lastLog.index < CLUSTER_ID_INDEX
}

/**
 * Lists the initial members to probe, because they have not replied yet. A restored member probes only to
 * learn whether it can reach them (see first-election.ts).
 */
export function silentInitialMembers(raft: RaftState): readonly NodeId[] {
  if (!isBootstrapping(raft) && raft.log.lastIndex !== raft.restoredIndex) return []
  return otherInitialMembers(raft).filter((id) => !raft.bootstrap.replied.has(id))
}

/** The storage does not record who reported an existing cluster, so assume that everyone did. */
export function restoreBootstrap(raft: RaftState): void {
  if (!isBootstrapBlocked(raft)) return
  for (const id of otherInitialMembers(raft)) raft.bootstrap.established.add(id)
}

export function tickBootstrap(raft: RaftState): void {
  const { bootstrap } = raft
  bootstrap.ageTicks += 1
  if (bootstrap.soleFounderTicks > 0 && --bootstrap.soleFounderTicks === 0)
    raft.electionElapsed = raft.electionTimeout
  if (bootstrap.awaited.size > 0) bootstrap.waitedTicks += 1
}

/** Delays bootstrap until an initial member replies to a probe. */
export function awaitInitialMember(raft: RaftState, id: NodeId): void {
  if (!isBootstrapping(raft) || !isVoter(membership(raft), id)) return
  raft.bootstrap.replied.delete(id)
  raft.bootstrap.awaited.add(id)
}

/**
 * Records whether the sender of a message belongs to an existing cluster. Returns true if this node
 * was waiting for the sender.
 */
export function checkInitialMember(raft: RaftState, message: Message): boolean {
  const { from } = message
  const { replied, awaited, established } = raft.bootstrap
  if (raft.log.lastIndex === raft.restoredIndex && isVoter(membership(raft), from))
    replied.add(from)
  if (!isBootstrapping(raft) || !isVoter(membership(raft), from)) return false
  if ('clusterId' in message && message.clusterId !== undefined) {
    established.add(from)
    // Keep waiting for the reply to the probe.
    if (message.type !== 'other-cluster') return false
    saveClusterId(raft, message.clusterId)
  } else if (message.type === 'pre-vote' && isFirstElection(message)) {
    // If every member that had data has been erased, the operator is replacing that cluster.
    if (established.delete(from) && established.size === 0) saveClusterId(raft, null)
  }
  replied.add(from)
  return awaited.delete(from)
}

function otherInitialMembers(raft: RaftState): readonly NodeId[] {
  return membership(raft).voters.filter((id) => id !== raft.id)
}
