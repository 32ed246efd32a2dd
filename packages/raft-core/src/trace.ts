import type { MessageType } from './messages.ts'
import type { LogIndex, Membership, NodeId, Position, Term } from './types.ts'

/**
 * A node's role (Fig. 4). A `pre-candidate` is in the pre-vote phase of an election (thesis 9.6).
 */
export type Role = 'follower' | 'pre-candidate' | 'candidate' | 'leader'

interface Event<Type extends string> {
  readonly type: Type
  readonly node: NodeId
  /** The node's term after the event. */
  readonly term: Term
}

/**
 * Events emitted by a node, in order. Used for logs, metrics, timelines and specification checks.
 */
export type RaftEvent =
  | (Event<'election-started'> & { readonly preVote: boolean })
  | (Event<'vote-granted'> & { readonly candidate: NodeId; readonly preVote: boolean })
  | (Event<'vote-refused'> & {
      readonly candidate: NodeId
      readonly preVote: boolean
      readonly why: string
    })
  | (Event<'role-changed'> & { readonly role: Role; readonly leader: NodeId | null })
  /**
   * The leader stalled for an election timeout. After a `disk` stall, it transfers leadership.
   * After a `process` pause, it reconfirms its leadership.
   */
  | (Event<'leader-stalled'> & { readonly why: 'disk' | 'process' })
  | (Event<'entries-appended'> & { readonly from: LogIndex; readonly last: Position })
  | (Event<'entries-truncated'> & { readonly from: LogIndex })
  | (Event<'entries-committed'> & { readonly index: LogIndex })
  | (Event<'entries-applied'> & { readonly index: LogIndex })
  | (Event<'message-sent'> & { readonly to: NodeId; readonly message: MessageType })
  | (Event<'message-received'> & { readonly from: NodeId; readonly message: MessageType })
  | (Event<'message-ignored'> & {
      readonly from: NodeId
      readonly message: MessageType
      readonly why: string
    })
  | (Event<'membership-changed'> & { readonly membership: Membership })
  | (Event<'snapshot-taken'> & { readonly position: Position })
  | (Event<'snapshot-installed'> & { readonly position: Position })
  /** A snapshot transfer to a follower failed, or was aborted because it stalled. It is retried with backoff. */
  | (Event<'snapshot-send-failed'> & { readonly peer: NodeId; readonly cause: unknown })
  /**
   * A follower catching up from a snapshot cannot keep up with writes, so the leader stopped
   * retaining log entries for it.
   */
  | (Event<'peer-fell-behind'> & { readonly peer: NodeId; readonly limitBytes: number })
  /** A member has a different cluster id, and cannot participate in this cluster. */
  | (Event<'peer-is-foreign'> & { readonly peer: NodeId })
  /** The committed membership at `index` has removed this node from the cluster. */
  | (Event<'node-removed'> & { readonly index: LogIndex })
  | (Event<'node-failed'> & { readonly cause: unknown })

/** Called synchronously with every event; must not throw. */
export type Trace = (event: RaftEvent) => void
