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
/**
 * How long a leader with priority 0 waits for a follower to prove stable before transferring
 * leadership, in election timeouts.
 */
const SHORT_PROBATION_TIMEOUTS = 1
/**
 * Maximum wait before transferring leadership to a higher-priority node, in election timeouts. The
 * wait doubles with each recent transfer to that node.
 */
const MAX_PROBATION_TIMEOUTS = 320
/**
 * How long leadership transfer attempts are remembered, in election timeouts. Longer than the
 * maximum backoff between attempts.
 */
const MEMORY_TIMEOUTS = 600
/**
 * A leadership transfer counts as successful if the target is still leader after this many election
 * timeouts.
 */
const SUCCESS_TIMEOUTS = 60

// Leader side.

/**
 * Transfers leadership to a higher-priority voter once that voter has been stable for long enough.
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
 * A leadership transfer must wait for any membership change to complete. Otherwise, the change
 * would fail with `OUTCOME_UNKNOWN`.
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

// Functions used in every role.

/**
 * Records a leadership transfer attempt, so that retries back off if the target keeps failing as
 * leader. Every node keeps this history, because any node may become the next leader.
 */
export function noteTakeOver(raft: RaftState, id: NodeId): void {
  if (!isVoter(membership(raft), id)) return
  const earlier = raft.takeOvers.get(id)
  // Count attempts within one election timeout only once. The old leader observes each transfer
  // twice: at the start, and when the target requests a vote.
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
 * Nodes with priority 0 normally delay campaigning. This function skips the delay if another
 * candidate has an outdated log, because this node may then be the only electable node.
 */
export function noteOutdatedCandidate(raft: RaftState, { lastLog }: PreVote | RequestVote): void {
  if (ownPriority(raft) > 0 || raft.role === 'candidate' || hasActiveLeader(raft)) return
  // A request with index 0 comes from a learner checking whether it was removed, not from a
  // candidate (see `probeForRemoval`).
  if (lastLog.index === 0) return
  if (!raft.log.isUpToDate(lastLog)) raft.electionElapsed = raft.electionTimeout
}
