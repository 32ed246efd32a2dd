import type { HeartbeatReply } from '../messages.ts'
import type { Progress } from './progress.ts'
import { quorumValue } from './quorum.ts'
import { electionMs, membership, progressOf, type RaftState } from './state.ts'

/**
 * Leader leases allow linearizable reads without a heartbeat round (thesis 6.4.1). A follower does
 * not vote for an election timeout after receiving a heartbeat. Once a majority acknowledges a
 * heartbeat, no other leader can be elected within an election timeout of its send time, so the
 * leader can serve reads locally.
 *
 * The lease is measured from the send time, because the followers' timers start before their
 * replies arrive. It is also shortened by the maximum clock drift, because each node uses its own
 * clock.
 */

// Leader side.

/**
 * Starts a new heartbeat round if leases are enabled, and returns whether it did. The round number
 * in a reply lets the leader look up when the heartbeat was sent.
 */
export function startLeaseRound(raft: RaftState): boolean {
  const { lease, reads, options } = raft
  if (options.reads !== 'lease') return false
  reads.round += 1
  lease.rounds.push({ round: reads.round, sentAt: raft.now })
  // Keep only the last `electionTicks` heartbeat rounds. At most one round starts per tick, so
  // older rounds can no longer extend the lease.
  if (lease.rounds.length > options.electionTicks) lease.rounds.shift()
  return true
}

/**
 * Whether the leader may serve reads now without a heartbeat round. The caller has checked that an
 * entry from the current term is committed (§8).
 */
export function holdsLease(raft: RaftState): boolean {
  const { lease, now, options } = raft
  if (options.reads !== 'lease' || lease.isDisabled) return false
  return now < leaseStart(raft) + electionMs(raft) * (1 - options.maxClockDrift)
}

/**
 * Returns when the lease started: the send time of the latest heartbeat for which a majority
 * granted a lease.
 */
function leaseStart(raft: RaftState): number {
  const promised = quorumValue(membership(raft), (id) =>
    id === raft.id ? raft.reads.round : (progressOf(raft, id)?.leaseRound ?? 0),
  )
  return raft.lease.rounds.findLast(({ round }) => round <= promised)?.sentAt ?? -Infinity
}

/**
 * Counts a heartbeat reply towards the lease. Followers with a shorter election timeout are
 * ignored, because they could vote before the lease expires.
 */
export function extendLease(raft: RaftState, peer: Progress, message: HeartbeatReply): void {
  const { round } = message
  if (message.promiseMs < electionMs(raft) || round > raft.reads.round) return
  peer.leaseRound = Math.max(peer.leaseRound, round)
}

/**
 * Disables the lease before TimeoutNow is sent, because nodes vote for the transferee regardless of
 * the lease (thesis 3.10). TimeoutNow can be delayed arbitrarily, so the lease stays disabled for
 * the rest of the term.
 */
export function disableLease(raft: RaftState): void {
  raft.lease.isDisabled = true
}

// Follower side.

/**
 * Records the time of leader contact. If leases are enabled, this node then refuses to vote for one
 * election timeout.
 */
export function grantLease(raft: RaftState): void {
  raft.leaderContactAt = raft.now
}

/** The lease duration that this node grants in heartbeat replies, or 0 if leases are disabled. */
export function promiseMs(raft: RaftState): number {
  return raft.options.reads === 'lease' ? electionMs(raft) : 0
}

/**
 * Whether a lease that this node granted may still be valid. The lease stays valid even if this
 * node sees a higher term or loses contact with the leader.
 */
export function isLeaseGranted(raft: RaftState): boolean {
  return raft.now < raft.leaderContactAt + promiseMs(raft)
}
