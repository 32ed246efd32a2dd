import type { NodeId } from '../types.ts'

/** The protocol's answers that decide whether a group may pause. */
export interface IdleQueries {
  /** Whether the node is not the leader, and waits for its disk or its state machine. */
  isBlocked(): boolean
  /** On a leader, whether a follower has all entries, or reports that it is blocked. */
  mayPause(follower: NodeId): boolean
  /** The node's own health and priority as one number, or those that a follower has last reported. */
  fitnessOf(id: NodeId): number
  /** On a leader, whether any follower is unresponsive, blocked or catching up. */
  lacksFollower(): boolean
  /** The time after which a paused node has work to do even if nothing happens, or Infinity. */
  ticksUntilWork(): number
}
