import type { HeartbeatReply } from '../messages.ts'
import { DEFAULT_PRIORITY } from '../options.ts'
import { entryLimit, targetMs } from './apply-pace.ts'
import { isFull } from './full-follower.ts'
import { electionMs, isDiskStalled, ownPriority, type RaftState } from './state.ts'

/**
 * How far the state machine may lag before the node avoids leadership, in election timeouts. The limit is
 * higher than for a disk write, because one command or snapshot can take long.
 */
export const APPLY_STALL_TIMEOUTS = 5

/** Whether the state machine has made no progress for this many election timeouts, or needs as long to catch up. */
export function isApplyBehind(raft: RaftState, timeouts: number = APPLY_STALL_TIMEOUTS): boolean {
  const catchUpMs = ((raft.commitIndex - raft.appliedIndex) / entryLimit(raft)) * targetMs(raft)
  return (
    raft.unappliedTicks >= timeouts * raft.options.electionTicks ||
    catchUpMs >= timeouts * electionMs(raft)
  )
}

/**
 * Returns the priority fields for this node's replies to the leader (see priority.ts).
 *
 * A node reports priority 0 if its state machine is lagging or loading a snapshot, or if its current or
 * previous disk write was slow. This keeps the leader from choosing an unhealthy successor.
 */
export function reportedPriority(raft: RaftState): Pick<HeartbeatReply, 'priority' | 'standby'> {
  const lag = raft.commitIndex - raft.appliedIndex
  const isBehind = lag > raft.options.maxPromotionLag || isApplyBehind(raft, 1) || isFull(raft)
  const isLoading = raft.appliedIndex < raft.log.compacted.index
  const isDiskSlow = isDiskStalled(raft) || raft.slowWrites > 0
  if (isBehind || isLoading || isDiskSlow) return { priority: 0 }
  const priority = ownPriority(raft)
  if (priority === 0) return { priority, standby: true }
  return priority === DEFAULT_PRIORITY ? {} : { priority }
}
