import { hasOtherAddress } from './address-change.ts'
import { isUnsaved } from './effects.ts'
import { isUnconfirmed } from './stalled-leader.ts'
import { membership, ownPriority, type RaftState } from './state.ts'

/**
 * Lets a node run without ticks for a while. Raft's safety does not depend on timing (§5.6), apart
 * from leases. The caller must detect a failed leader by other means in the meantime.
 */

/** Whether ticks would only send and await heartbeats. */
export function isIdle(raft: RaftState): boolean {
  const { log, options, address } = raft
  if (raft.appliedIndex < log.lastIndex || raft.leader === null || options.reads === 'lease')
    return false
  if (raft.effects.writing !== null || isUnsaved(raft) || log.last.term < raft.term) return false
  // The node reports priority 0 until its ticks have made it forget the slow write.
  if (raft.slowWrites > 0) return false
  if (address !== null && hasOtherAddress(raft, raft.id, address)) return false
  if (membership(raft).outgoing.length > 0 || raft.removedSenders.size > 0) return false
  return raft.role !== 'leader' || isIdleLeader(raft)
}

function isIdleLeader(raft: RaftState): boolean {
  if (raft.transfer !== null || raft.reads.count > 0 || isUnconfirmed(raft)) return false
  const { voters } = membership(raft)
  const own = ownPriority(raft)
  return raft.peers.every(({ id, priority, silentTicks, leavingTicks }) => {
    const isPreferred = priority > own && voters.includes(id)
    return leavingTicks === 0 && !(isPreferred && silentTicks < raft.options.electionTicks)
  })
}

/**
 * Replaces `advanceClock` while there are no ticks, when a jump of the clock is no sign of a process
 * pause. Also releases the cached entries.
 */
export function passIdleTime(raft: RaftState, now: number): void {
  const elapsedMs = Math.max(0, now - raft.now)
  raft.now += elapsedMs
  for (const takeOver of raft.takeOvers.values())
    takeOver.ticksAgo += Math.floor(elapsedMs / raft.options.tickMs)
  raft.log.evict(raft.commitIndex, 0)
}
