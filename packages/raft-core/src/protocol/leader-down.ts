import type { PreVote, RequestVote } from '../messages.ts'
import type { NodeId } from '../types.ts'
import { isLeaseGranted } from './lease.ts'
import { isVoter } from './quorum.ts'
import {
  answerPreVote,
  campaign,
  forgetLeader,
  handlePreVote,
  mayCampaign,
  requestPreVote,
} from './request-vote.ts'
import { becomeFollower } from './roles.ts'
import { isDiskStalled, membership, ownPriority, type RaftState } from './state.ts'

/**
 * Fast failover: skips the election timeout when the transport reports that the leader's process
 * exited. The report only triggers a pre-vote (thesis 9.6), so it does not affect safety. After a
 * false report, followers that are still in contact with the leader reject the pre-vote.
 *
 * All followers get the report almost simultaneously, so randomized timeouts cannot prevent a split
 * vote (§5.2). Candidates are ranked instead: by most up-to-date log, then highest priority, then
 * lowest id.
 */

/**
 * Starts an election immediately if the leader is reported down. Pre-vote must be enabled, because
 * otherwise a single false report could depose the leader. Does nothing if leader leases are
 * enabled.
 */
export function handlePeerDown(raft: RaftState, peer: NodeId): void {
  if (peer !== raft.leader || !raft.options.preVote || !forgetLeader(raft)) return
  campaignByRank(raft)
}

/**
 * Handles a report that a peer is reachable. If this node has seen no leader since startup, it
 * assumes that the whole cluster restarted, and campaigns. A term change since startup means that
 * an election has already begun, so the node does not campaign in that case.
 */
export function handlePeerUp(raft: RaftState, peer: NodeId): void {
  if ((raft.options.initialElectionTickAdvance ?? 0) === 0) return
  if (raft.term !== raft.startedInTerm) return
  if (isLeaseGranted(raft)) return
  if (isVoter(membership(raft), peer)) campaignByRank(raft)
}

function campaignByRank(raft: RaftState): void {
  if (!mayCampaign(raft) || isDiskStalled(raft)) return
  raft.leaderDown = { term: raft.term, ticksLeft: raft.options.electionTicks }
  campaign(raft)
}

/**
 * Falls back from fast failover to normal elections after one election timeout, because the
 * preferred candidate may be unable to win.
 */
export function tickLeaderDown(raft: RaftState): void {
  if (raft.leaderDown === null) return
  raft.leaderDown.ticksLeft -= 1
  if (raft.leaderDown.ticksLeft === 0) raft.leaderDown = null
}

/**
 * Breaks the tie when two nodes campaign during fast failover. The lower-ranked node becomes a
 * follower, and the higher-ranked node resends its pre-vote request.
 */
export function handleRankedPreVote(raft: RaftState, message: PreVote): void {
  if (raft.leaderDown?.term !== message.term || message.term !== raft.term)
    return handlePreVote(raft, message)
  if (outranks(raft, message)) {
    answerPreVote(raft, message, 'a better candidate campaigns')
    // Resend this node's pre-vote request. The peer may have rejected the first request because it
    // had not yet detected the leader failure.
    if (raft.role === 'pre-candidate') requestPreVote(raft, message.from)
  } else {
    becomeFollower(raft, raft.term, null)
    handlePreVote(raft, message)
  }
}

/**
 * Whether this node is a better candidate than the sender. Both nodes must reach the same
 * conclusion, so priorities are compared only if the message includes the sender's priority.
 */
export function outranks(raft: RaftState, message: PreVote | RequestVote): boolean {
  const { log } = raft
  const { from, lastLog } = message
  const isSameLog = lastLog.term === log.last.term && lastLog.index === log.lastIndex
  if (!isSameLog) return !log.isUpToDate(lastLog)
  const own = ownPriority(raft)
  const other = 'priority' in message ? message.priority : own
  return own === other ? raft.id < from : own > other
}
