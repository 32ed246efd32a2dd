import type { PreVote, RequestVote } from '../messages.ts'
import type { NodeId } from '../types.ts'
import { hasCommittedInTerm } from './commit.ts'
import type { Progress } from './progress.ts'
import { refusesProposals } from './propose.ts'
import { isVoter } from './quorum.ts'
import { hasActiveLeader } from './request-vote.ts'
import { membership, ownPriority, type RaftState } from './state.ts'
import { priorityAsSuccessor, rankSuccessors, startTransfer } from './transfer.ts'

/**
 * Implements leader priority through leadership transfer (thesis 3.10). Followers report their
 * priority in every reply, and the leader transfers leadership to a higher-priority voter. Votes do
 * not depend on priority, so safety is unaffected and the most up-to-date node can always be
 * elected.
 */

/**
 * Probation period, in election timeouts: how long a follower must be stable before leadership is
 * transferred to it.
 */
const PROBATION_TIMEOUTS = 5
/** Probation period when the leader has priority 0. */
const SHORT_PROBATION_TIMEOUTS = 1
/**
 * Maximum probation period, in election timeouts. Each recent transfer to a node doubles its
 * probation.
 */
const MAX_PROBATION_TIMEOUTS = 320
/**
 * How long transfer attempts are tracked, in election timeouts. Exceeds the maximum probation
 * period.
 */
const MEMORY_TIMEOUTS = 600
/**
 * A transfer counts as successful if the target is still leader after this many election timeouts.
 */
const SUCCESS_TIMEOUTS = 60

// Leader side.

/**
 * Transfers leadership to the best higher-priority voter that has completed its probation period.
 */
export function tickPriority(raft: RaftState): void {
  const own = ownPriority(raft)
  for (const peer of raft.peers)
    peer.steadyTicks = isFollowing(raft, peer) ? peer.steadyTicks + 1 : 0
  if (!raft.peers.some((peer) => peer.priority > own) || !isSettled(raft)) return
  const successor = rankSuccessors(raft).find(
    (peer) => priorityAsSuccessor(raft, peer) > own && peer.steadyTicks >= probation(raft, peer),
  )
  if (successor === undefined) return
  successor.steadyTicks = 0
  noteTakeOver(raft, successor.id)
  startTransfer(raft, successor.id)
}

function isFollowing({ options }: RaftState, { state, silentTicks }: Progress): boolean {
  return state === 'replicate' && silentTicks < options.electionTicks
}

/**
 * Transfers wait for membership changes to complete, or the caller would get an unknown outcome.
 */
function isSettled(raft: RaftState): boolean {
  if (refusesProposals(raft) !== null || !hasCommittedInTerm(raft)) return false
  const { currentIndex, current } = raft.memberships
  return currentIndex <= raft.appliedIndex && current.outgoing.length === 0
}

function probation(raft: RaftState, { id }: Progress): number {
  const base = ownPriority(raft) === 0 ? SHORT_PROBATION_TIMEOUTS : PROBATION_TIMEOUTS
  const timeouts = base * 2 ** (raft.takeOvers.get(id)?.count ?? 0)
  return Math.min(timeouts, MAX_PROBATION_TIMEOUTS) * raft.options.electionTicks
}

// All roles.

/**
 * Records a transfer attempt, for backoff. A node might crash whenever it becomes leader, or reach
 * the leader but not a quorum. Each attempt then causes an election that any node may win, so every
 * node tracks the attempts.
 */
export function noteTakeOver(raft: RaftState, id: NodeId): void {
  if (!isVoter(membership(raft), id)) return
  const earlier = raft.takeOvers.get(id)
  // Avoid counting twice: the leader that started the transfer also receives the resulting vote
  // request.
  if (earlier !== undefined && earlier.ticksAgo <= raft.options.electionTicks) return
  raft.takeOvers.set(id, { count: (earlier?.count ?? 0) + 1, ticksAgo: 0 })
}

export function tickTakeOvers({ takeOvers, leader, options }: RaftState): void {
  for (const [id, takeOver] of takeOvers) {
    takeOver.ticksAgo += 1
    const timeouts = id === leader ? SUCCESS_TIMEOUTS : MEMORY_TIMEOUTS
    if (takeOver.ticksAgo >= timeouts * options.electionTicks) takeOvers.delete(id)
  }
}

// Follower side.

/**
 * A node with priority 0 delays its campaign to let others go first. This cancels the delay when a
 * candidate's log is behind, because this node may be the only one that can win.
 */
export function noteOutdatedCandidate(raft: RaftState, { lastLog }: PreVote | RequestVote): void {
  if (ownPriority(raft) > 0 || raft.role === 'candidate' || hasActiveLeader(raft)) return
  // Index 0 indicates a removal probe rather than a real candidate (see `probeForRemoval`).
  if (lastLog.index === 0) return
  if (!raft.log.isUpToDate(lastLog)) raft.electionElapsed = raft.electionTimeout
}
