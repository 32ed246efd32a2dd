/**
 * Decides when a learner has caught up, so that its promotion does not delay commits (thesis 4.2.1).
 *
 * Progress is measured in rounds. A round ends when the peer has all entries that the leader had when
 * the round began. The peer has caught up when a round takes less than an election timeout. Counting
 * the missing entries would not be enough, because a few entries can contain gigabytes.
 */
import type { NodeId } from '../types.ts'
import { isRecentlyActive } from './check-quorum.ts'
import type { Progress } from './progress.ts'
import { progressOf, type RaftState } from './state.ts'

/** After this many slow rounds, the peer's pace is accepted, so that a slow link cannot prevent a promotion. */
const MAX_SLOW_ROUNDS = 10

/** The rule for every automatic promotion. */
export function isCaughtUp(raft: RaftState, peer: Progress): boolean {
  return (
    peer.catchUpTicks < peer.catchUpLimitTicks &&
    peer.matchIndex >= raft.memberships.currentIndex &&
    isWithinPromotionLag(raft, peer.id)
  )
}

/**
 * The weaker rule for an explicit promotion. The learner must have acknowledged an entry, or one without
 * data would qualify whenever the log is shorter than `maxPromotionLag`.
 */
export function isWithinPromotionLag(raft: RaftState, id: NodeId): boolean {
  const peer = progressOf(raft, id)
  if (peer === null || !isRecentlyActive(raft, peer) || peer.matchIndex === 0) return false
  return peer.matchIndex + raft.options.maxPromotionLag >= raft.log.lastIndex
}

export function tickCatchUp({ log }: RaftState, peer: Progress): void {
  if (peer.matchIndex < log.lastIndex) peer.catchUpTicks += 1
}

/** Starts the next round if the peer has completed one. Called when its match index advances. */
export function advanceCatchUp({ log, options }: RaftState, peer: Progress): void {
  if (peer.matchIndex < peer.catchUpIndex) return
  if (peer.catchUpTicks < options.electionTicks || peer.matchIndex === log.lastIndex) {
    peer.slowRounds = 0
    peer.catchUpLimitTicks = options.electionTicks
  } else {
    peer.slowRounds += 1
    peer.catchUpLimitTicks = peer.slowRounds < MAX_SLOW_ROUNDS ? 0 : peer.catchUpTicks
  }
  peer.catchUpIndex = log.lastIndex
  peer.catchUpTicks = 0
}
