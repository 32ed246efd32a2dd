/**
 * Decides when a learner has caught up, so that its promotion does not delay commits (thesis 4.2.1).
 *
 * Progress is measured in rounds. A round ends when the peer has all entries that the leader had when
 * the round began. The peer has caught up when a round takes less than an election timeout. Counting
 * the missing entries would not be enough, because a few entries can contain gigabytes, and a
 * busy, distant peer always has many in flight.
 *
 * A peer acknowledges snapshots and entries before its state machine has loaded them, which can take
 * long or fail. It must therefore also report that it is healthy (see `reportedPriority`).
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
    peer.isHealthy &&
    isRecentlyActive(raft, peer) &&
    peer.catchUpTicks < peer.catchUpLimitTicks &&
    peer.matchIndex >= raft.memberships.currentIndex &&
    // A peer with slow rounds may be falling further behind.
    (peer.slowRounds === 0 || isWithinPromotionLag(raft, peer))
  )
}

/** The weaker rule for an explicit promotion. */
export function mayPromote(raft: RaftState, id: NodeId): boolean {
  const peer = progressOf(raft, id)
  if (peer === null || !isRecentlyActive(raft, peer)) return false
  return isCaughtUp(raft, peer) || isWithinPromotionLag(raft, peer)
}

/** A peer without data must not qualify just because the log is shorter than `maxPromotionLag`. */
function isWithinPromotionLag({ log, options }: RaftState, { matchIndex }: Progress): boolean {
  return matchIndex > 0 && matchIndex + options.maxPromotionLag >= log.lastIndex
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
