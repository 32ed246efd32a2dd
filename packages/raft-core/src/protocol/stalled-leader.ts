import { broadcastHeartbeat } from './heartbeat.ts'
import { isOnlyVoter, quorumValue } from './quorum.ts'
import { becomeFollower } from './roles.ts'
import { ackedRoundOf, electionMs, isDiskStalled, membership, type RaftState } from './state.ts'
import { startTransfer } from './transfer.ts'

/**
 * Handles leaders that stall without crashing. Heartbeats do not touch the disk, so a leader with a
 * hung disk stays leader while no request completes. This has caused outages of several minutes in
 * etcd and other systems. Similarly, a paused process resumes as leader even though a new leader
 * may have been elected.
 */

/**
 * Advances the monotonic time. A leader that was paused for an election timeout must confirm its
 * leadership.
 */
export function advanceClock(raft: RaftState, now: number): void {
  const elapsed = now - raft.now
  // Ignore backward clock jumps.
  if (elapsed <= 0) return
  raft.now = now
  if (raft.role === 'leader' && elapsed >= electionMs(raft)) confirmLeadership(raft)
}

/**
 * Reconfirms leadership after a process pause by starting a new heartbeat round. Replies buffered
 * during the pause are stale and do not count. The node stays leader, but rejects proposals until a
 * majority replies. Those proposals would be lost if another leader had been elected.
 */
function confirmLeadership(raft: RaftState): void {
  raft.trace?.({ type: 'leader-stalled', node: raft.id, term: raft.term, why: 'process' })
  raft.electionElapsed = 0
  raft.reads.round += 1
  raft.confirmingRound = raft.reads.round
  broadcastHeartbeat(raft)
}

/** Whether this process was paused and no majority has confirmed its leadership since. */
export function isUnconfirmed(raft: RaftState): boolean {
  if (raft.confirmingRound === 0) return false
  const acked = quorumValue(membership(raft), (id) => ackedRoundOf(raft, id))
  if (acked < raft.confirmingRound) return true
  raft.confirmingRound = 0
  return false
}

/** Counts how many ticks the current disk write has taken. */
export function tickWrite({ effects }: RaftState): void {
  if (effects.writing !== null) effects.writing.ticks += 1
}

/**
 * Transfers leadership to the most up-to-date voter if the leader's disk is stalled. If the
 * transfer has not succeeded after another election timeout, the leader steps down to allow an
 * election. Does nothing in a single-voter cluster.
 */
export function tickStalledDisk(raft: RaftState): void {
  const { writing } = raft.effects
  const { electionTicks } = raft.options
  if (writing === null || isOnlyVoter(membership(raft), raft.id)) return
  if (writing.ticks === electionTicks) {
    raft.trace?.({ type: 'leader-stalled', node: raft.id, term: raft.term, why: 'disk' })
    if (raft.transfer === null) startTransfer(raft, null, { isForced: true })
  } else if (writing.ticks >= 2 * electionTicks) becomeFollower(raft, raft.term, null)
}

/**
 * Records a completed disk write. If a single slow write triggered a leadership transfer, cancels
 * the transfer unless TimeoutNow was already sent.
 *
 * After several slow writes in a row, the transfer is not cancelled. Otherwise, a transfer that
 * takes longer than one write could never finish.
 */
export function noteWriteDone(raft: RaftState): void {
  raft.slowWrites = isDiskStalled(raft) ? raft.slowWrites + 1 : 0
  if (raft.slowWrites > 1) return
  if (raft.transfer?.isForced === true && !raft.transfer.timeoutNowSent) raft.transfer = null
}
