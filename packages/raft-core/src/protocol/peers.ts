import type { AppendEntriesReply, HeartbeatReply } from '../messages.ts'
import { DEFAULT_PRIORITY } from '../options.ts'
import { ignore } from './effects.ts'
import { createProgress, type Progress } from './progress.ts'
import { acknowledgeRound } from './read-index.ts'
import { membership, progressOf, type RaftState } from './state.ts'

/**
 * Maintains one {@link Progress} per peer in the current membership, sorted by id. Existing peers
 * keep their progress. Replication to removed peers continues briefly, so that they receive their
 * removal entry.
 */
export function trackPeers(raft: RaftState): void {
  const next = raft.log.lastIndex + 1
  const known = new Map(raft.peers.map((peer) => [peer.id, peer]))
  const staying: Progress[] = []
  for (const { id } of membership(raft).peers) {
    if (id === raft.id) continue
    const peer = known.get(id) ?? createProgress(id, next, raft.options.maxInflightMessages)
    peer.leavingTicks = 0
    staying.push(peer)
    known.delete(id)
  }
  for (const peer of known.values())
    if (peer.leavingTicks === 0) peer.leavingTicks = raft.options.electionTicks
  raft.peers = [...staying, ...known.values()]
}

/** Stops replicating to a removed peer one election timeout after its removal commits. */
export function tickLeaving(raft: RaftState): void {
  if (raft.memberships.currentIndex > raft.commitIndex) return
  if (raft.peers.every((peer) => peer.leavingTicks === 0)) return
  raft.peers = raft.peers.filter((peer) => {
    if (peer.leavingTicks === 0) return true
    peer.leavingTicks -= 1
    return peer.leavingTicks > 0
  })
}

/**
 * Marks the sender as active. Any reply in the current term shows that the follower still
 * recognizes this leader.
 */
export function recordReply(
  raft: RaftState,
  message: AppendEntriesReply | HeartbeatReply,
): Progress | null {
  if (raft.role !== 'leader') {
    ignore(raft, message, 'only a leader handles replies')
    return null
  }
  const peer = progressOf(raft, message.from)
  if (peer === null) {
    ignore(raft, message, 'the sender is not a member')
    return null
  }
  peer.silentTicks = 0
  peer.priority = message.priority ?? DEFAULT_PRIORITY
  acknowledgeRound(raft, peer, message.round)
  return peer
}
