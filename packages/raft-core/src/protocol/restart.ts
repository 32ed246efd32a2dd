import { decodeMembership, encodeMembership } from '../codec/records.ts'
import { InvariantError } from '../errors.ts'
import type { Membership } from '../types.ts'
import { grantLease } from './lease.ts'
import { appendToLog, resetLog } from './log-changes.ts'
import { detectRemoval } from './removal.ts'
import type { RaftInit, RaftState } from './state.ts'

/** Restores the state from the storage, or bootstraps a new cluster. */
export function restart(raft: RaftState, { stored, bootstrap, appliedIndex }: RaftInit): void {
  const { snapshot } = stored
  const snapshotIndex = snapshot?.position.index ?? 0
  if (stored.compacted.index > snapshotIndex)
    throw new InvariantError('the log starts after the newest snapshot: a snapshot was lost')
  const end = Math.max(stored.lastIndex, snapshotIndex)
  if (stored.hardState.commitIndex > end || appliedIndex > end)
    throw new InvariantError('the log ends before the commit index: entries were lost')
  // The node crashed between storing a snapshot and resetting the log that it replaces.
  if (snapshot !== null && !raft.log.matches(snapshot.position)) resetLog(raft, snapshot.position)
  else
    for (const entry of stored.memberships)
      if (entry.index > snapshotIndex)
        raft.memberships.append(entry.index, decodeMembership(entry.data))
  raft.memberships.forgetBefore(appliedIndex)
  detectRemoval(raft)
  adoptTermOfLog(raft)
  const neverRan = stored.lastIndex === 0 && snapshot === null && stored.hardState.term === 0
  // The node may have granted a lease just before it stopped, so assume that one is still valid.
  if (!neverRan) grantLease(raft)
  if (neverRan && bootstrap !== null) bootstrapCluster(raft, bootstrap)
}

/**
 * Advances the term to match the log. The snapshot and hard state are written separately, so after
 * a crash the snapshot can have a higher term. This node followed that term's leader, but did not
 * vote in it.
 */
function adoptTermOfLog(raft: RaftState): void {
  const { term } = raft.log.last
  if (term <= raft.term) return
  raft.term = term
  raft.votedFor = null
  raft.effects.hardStateChanged = true
}

/**
 * All initial members write the same first entry, so it starts out committed. After that, the log
 * alone defines the membership.
 */
function bootstrapCluster(raft: RaftState, founders: Membership): void {
  raft.term = 1
  raft.effects.hardStateChanged = true
  appendToLog(raft, [{ index: 1, term: 1, type: 'membership', data: encodeMembership(founders) }])
  raft.commitIndex = 1
}
