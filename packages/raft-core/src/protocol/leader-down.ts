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
 * Handles a report that a peer is down. Fast failover requires pre-vote, or one false report could
 * depose the leader. `forgetLeader` ensures that no leader lease is violated.
 */
export function handlePeerDown(raft: RaftState, peer: NodeId): void {
  if (peer !== raft.leader || !raft.options.preVote || !forgetLeader(raft)) return
  campaignByRank(raft)
}

/**
 * Handles a report that a peer is reachable. A node that has seen no leader since startup assumes a
 * full cluster restart, and campaigns. It does not campaign if the term has changed, because that
 * would disrupt an ongoing or completed election.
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
 * Breaks the tie between two nodes that campaign during fast failover. The lower-ranked node
 * yields, and the other resends its request.
 */
export function handleRankedPreVote(raft: RaftState, message: PreVote): void {
  if (raft.leaderDown?.term !== message.term || message.term !== raft.term)
    return handlePreVote(raft, message)
  if (outranks(raft, message)) {
    answerPreVote(raft, message, 'a better candidate campaigns')
    // Resend the request, because the sender may have rejected it before detecting that the leader
    // is down.
    if (raft.role === 'pre-candidate') requestPreVote(raft, message.from)
  } else {
    becomeFollower(raft, raft.term, null)
    handlePreVote(raft, message)
  }
}

/**
 * Whether this node outranks the sender. Both nodes must agree on the result, so priorities are
 * compared only if the message includes one.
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
