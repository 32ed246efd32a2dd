import { assert } from '../errors.ts'
import type { Commit, Heartbeat } from '../messages.ts'
import type { LogIndex } from '../types.ts'
import { send } from './effects.ts'
import type { Progress } from './progress.ts'
import { quorumValue } from './quorum.ts'
import { membership, progressOf, type RaftState } from './state.ts'

/**
 * Commits entries that are durable on a majority (Fig. 2, Rules for Servers, last rule).
 *
 * The index is recomputed from every matchIndex on each call. This takes a few nanoseconds, and
 * avoids keeping derived state in sync.
 */
export function advanceCommitIndex(raft: RaftState): void {
  assert(raft.role === 'leader', 'only a leader advances the commit index by counting replicas')
  const index = quorumValue(membership(raft), (id) => durableIndexOf(raft, id))
  // Count replicas only for entries from the current term. Committing such an entry also commits
  // all earlier entries (§5.4.2, Fig. 8).
  if (index >= raft.termStart) commitUpTo(raft, index)
}

/** Returns the last durable index of a voter, which may be the leader itself. */
function durableIndexOf(raft: RaftState, id: string): LogIndex {
  if (id === raft.id) return raft.log.stableIndex
  return progressOf(raft, id)?.matchIndex ?? 0
}

export function commitUpTo(raft: RaftState, index: LogIndex): void {
  if (index <= raft.commitIndex) return
  assert(index <= raft.log.lastIndex, 'the commit index is within the log')
  raft.commitIndex = index
  raft.trace?.({ type: 'entries-committed', node: raft.id, term: raft.term, index })
}

/**
 * Sends a new commit index to followers, with a delay of one run loop iteration. The delay lets
 * client replies go out first, and lets the index piggyback on an AppendEntries message. Returns
 * whether any follower still needs the update.
 */
export function sendCommitIndex(raft: RaftState): boolean {
  const isFresh = raft.commitIndex > raft.commitAtLastTurn
  raft.commitAtLastTurn = raft.commitIndex
  const behind = raft.peers.filter((peer) => commitIndexFor(raft, peer) > peer.sentCommit)
  if (isFresh) return behind.length > 0
  for (const peer of behind) {
    const commitIndex = commitIndexFor(raft, peer)
    peer.sentCommit = commitIndex
    send(raft, { type: 'commit', from: raft.id, to: peer.id, term: raft.term, commitIndex })
  }
  return false
}

/** Returns the commit index to send to a follower, capped at the follower's match index. */
export function commitIndexFor(raft: RaftState, peer: Progress): LogIndex {
  return Math.min(peer.matchIndex, raft.commitIndex)
}

/**
 * Advances to the commit index sent by the leader. The leader has already capped that index at this
 * node's last acknowledged entry.
 */
export function adoptCommitIndex(raft: RaftState, { commitIndex }: Commit | Heartbeat): void {
  assert(
    commitIndex <= raft.log.lastIndex,
    'this node has lost entries that it acknowledged to the leader: its data was lost or restored from a backup',
  )
  commitUpTo(raft, commitIndex)
}

/**
 * Whether this leader has committed an entry in its own term. Until then, its commit index may be
 * stale (§8).
 */
export function hasCommittedInTerm(raft: RaftState): boolean {
  return raft.role === 'leader' && raft.commitIndex >= raft.termStart
}
