import type { RequestVote } from '../messages.ts'
import { outranks } from './leader-down.ts'
import type { RaftState } from './state.ts'

/**
 * Ticks to wait before retrying after a split vote. Two ticks give the other candidate at least one
 * full tick to win.
 */
const SPLIT_VOTE_TICKS = 2

/**
 * Breaks the tie with another candidate in the same term (§5.2). Randomized timeouts resolve split
 * votes poorly on high-latency networks, so the candidates choose their timeouts by rank. The
 * better candidate (see `outranks`) uses the minimum election timeout, and the other uses the
 * maximum. If the leader is known to be down, the better candidate retries even sooner.
 */
export function noteRival(raft: RaftState, message: RequestVote): void {
  if (raft.role !== 'candidate' || message.term !== raft.term) return
  const { electionTicks } = raft.options
  const shortest =
    raft.leaderDown === null ? electionTicks : raft.electionElapsed + SPLIT_VOTE_TICKS
  raft.electionTimeout = outranks(raft, message)
    ? Math.min(raft.electionTimeout, shortest)
    : Math.max(raft.electionTimeout, 2 * electionTicks - 1)
}
