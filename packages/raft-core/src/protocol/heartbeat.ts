import type { Heartbeat, HeartbeatReply } from '../messages.ts'
import { ownCluster } from './cluster-id.ts'
import { adoptCommitIndex, commitIndexFor } from './commit.ts'
import { send } from './effects.ts'
import { extendLease, promiseMs } from './lease.ts'
import { recordReply } from './peers.ts'
import type { Progress } from './progress.ts'
import { recoverLostMessage } from './replicate.ts'
import { ownAddress, type RaftState, statedPriority } from './state.ts'

// Leader side.

/** Sends a heartbeat with the commit index and round number to all followers (§5.2). */
export function broadcastHeartbeat(raft: RaftState): void {
  for (const peer of raft.peers) sendHeartbeat(raft, peer)
}

function sendHeartbeat(raft: RaftState, peer: Progress): void {
  const commitIndex = commitIndexFor(raft, peer)
  peer.sentCommit = Math.max(peer.sentCommit, commitIndex)
  send(raft, {
    type: 'heartbeat',
    from: raft.id,
    to: peer.id,
    term: raft.term,
    commitIndex,
    round: raft.reads.round,
    address: ownAddress(raft),
    ...ownCluster(raft),
  })
}

/** Advances a peer's timers, and sends a heartbeat if one is due and needed. */
export function tickPeer(raft: RaftState, peer: Progress, isHeartbeatDue: boolean): void {
  const flows = isFlowing(raft, peer)
  if (isHeartbeatDue) {
    const isNeeded = !(flows && peer.wasFlowing) || needsHeartbeat(raft)
    recoverLostMessage(raft, peer)
    if (isNeeded) sendHeartbeat(raft, peer)
  }
  peer.wasFlowing = flows
}

/**
 * Whether the follower received and acknowledged entries during the last tick, and has no backlog.
 * With a backlog, heartbeats are still needed to deliver the commit index promptly.
 */
function isFlowing({ options }: RaftState, peer: Progress): boolean {
  return (
    peer.idleTicks <= 1 && peer.stalledTicks <= 1 && peer.inflight.bytes <= options.minBatchBytes
  )
}

/**
 * AppendEntries can serve as a heartbeat, but its reply waits for the follower's disk. A steady
 * stream of acknowledged appends therefore replaces heartbeats only if:
 *
 * - No read is waiting for a heartbeat round.
 * - `heartbeatTicks + 1 < electionTicks`, because the last append may be one tick old.
 * - Leases are disabled, because only heartbeats renew them.
 */
function needsHeartbeat({ reads, confirmingRound, options }: RaftState): boolean {
  if (reads.pending.length > 0 || confirmingRound > 0) return true
  return options.reads === 'lease' || options.heartbeatTicks + 1 >= options.electionTicks
}

export function handleHeartbeatReply(raft: RaftState, message: HeartbeatReply): void {
  const peer = recordReply(raft, message)
  if (peer !== null) extendLease(raft, peer, message)
}

// Follower side. The term was already checked, and the sender is the leader.

/**
 * Handles a heartbeat, which has no entries and only commits entries that this node has
 * acknowledged. The reply is sent immediately, so reads never wait for this node's disk. This is
 * safe because the reply only confirms that the node had no newer leader at that moment, which a
 * crash cannot change.
 */
export function handleHeartbeat(raft: RaftState, message: Heartbeat): void {
  adoptCommitIndex(raft, message)
  send(raft, {
    type: 'heartbeat-reply',
    from: raft.id,
    to: message.from,
    term: raft.term,
    round: message.round,
    promiseMs: promiseMs(raft),
    ...statedPriority(raft),
  })
}
