import type { Message } from '../messages.ts'
import type { LogIndex, NodeId, Position, Term } from '../types.ts'

/**
 * Effects accumulated between run loop iterations.
 *
 * A vote or acknowledgement must not be sent until the corresponding state is durable (thesis 3.8).
 * The protocol holds such messages here until the write completes, so that a driver cannot send
 * them early. This also applies to rejections and RequestVote, because a candidate whose term is
 * not durable could campaign twice in the same term.
 */
export interface PendingEffects {
  messages: Message[]
  /** Messages to send once the next disk write completes. */
  held: Message[]
  /** The disk write in progress, and the messages to send when it completes. */
  writing: Writing | null
  hardStateChanged: boolean
  /**
   * True if the stored node id or cluster id is outdated, and must be included in the next write.
   */
  ownerChanged: boolean
  savedCommitIndex: LogIndex
  reset: Position | null
  fetches: FetchWork[]
  fetchId: number
  snapshots: NodeId[]
  reads: ReadOutcome[]
}

interface Writing {
  /** Ticks since the write started. */
  ticks: number
  readonly term: Term
  readonly votedFor: NodeId | null
  /**
   * The last index that this write makes durable. Lowered if the log is truncated during the write.
   */
  lastIndex: LogIndex
  readonly held: readonly Message[]
  /**
   * Messages queued after this write started. They need no further write, so they are sent when
   * this write completes.
   */
  readonly late: Message[]
}

export function createPendingEffects(ownerChanged: boolean): PendingEffects {
  return {
    messages: [],
    held: [],
    writing: null,
    hardStateChanged: false,
    ownerChanged,
    savedCommitIndex: 0,
    reset: null,
    fetches: [],
    fetchId: 0,
    snapshots: [],
    reads: [],
  }
}

export interface FetchWork {
  readonly id: number
  readonly to: NodeId
  readonly from: LogIndex
  readonly end: LogIndex
  readonly maxBytes: number
}

/**
 * The result of a read index request. The read can be served once `index` is applied. An index of
 * -1 means that the request failed and must be retried.
 */
export interface ReadOutcome {
  readonly id: number
  readonly index: LogIndex
}
