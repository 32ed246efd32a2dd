import { isActive } from './check-quorum.ts'
import { isResponsive, type Progress } from './progress.ts'
import { quorumValue } from './quorum.ts'
import { becomeFollower } from './roles.ts'
import { membership, progressOf, type RaftState } from './state.ts'

/**
 * Detects links that deliver heartbeats but not log entries, such as a network path that drops
 * large packets. The heartbeats prevent elections, although nothing can be replicated. A timeout
 * would also fire on a link that is merely slow, so detection relies on message loss that continues
 * across reconnects.
 */

/**
 * Replication counts as blocked only if message loss continues for this many election timeouts. A
 * single brief outage can cause several loss reports.
 */
const BLOCKED_TIMEOUTS = 3
/**
 * After stepping down, the leader delays its next campaign by this many election timeouts.
 * Otherwise it could be re-elected, because it has the longest log.
 */
const CAMPAIGN_DELAY_TIMEOUTS = 3

/** Records message loss to a peer. Snapshot transfers have their own stall detection. */
export function noteLoss({ log, options }: RaftState, peer: Progress): void {
  const awaitsEntries = peer.matchIndex < log.lastIndex && peer.nextIndex > log.compacted.index
  if (!awaitsEntries || !isResponsive(peer, options)) return
  peer.losses = { first: peer.losses?.first ?? peer.stalledTicks, last: peer.stalledTicks }
}

/**
 * Steps down if the leader cannot replicate entries to a majority (part of CheckQuorum). Returns
 * true if it stepped down.
 */
export function stepDownIfBlocked(raft: RaftState): boolean {
  if (!raft.peers.some((peer) => isBlocked(raft, peer))) return false
  const reachable = quorumValue(membership(raft), (id) => {
    const peer = progressOf(raft, id)
    return id === raft.id || (peer !== null && isActive(raft, peer) && !isBlocked(raft, peer))
      ? 1
      : 0
  })
  if (reachable > 0) return false
  becomeFollower(raft, raft.term, null)
  raft.electionTimeout += CAMPAIGN_DELAY_TIMEOUTS * raft.options.electionTicks
  return true
}

function isBlocked({ options }: RaftState, { losses }: Progress): boolean {
  return losses !== null && losses.last - losses.first >= BLOCKED_TIMEOUTS * options.electionTicks
}
