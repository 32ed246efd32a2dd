import type { MessageType } from '../messages.ts'
import type { LogIndex, Membership, NodeId, Position, Term } from '../types.ts'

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
 * A trace event emitted by a node. Events are emitted in the order in which they occur, and can be
 * used for logging, metrics and verification.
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
   * The leader was stalled for at least an election timeout. If its disk or its state machine
   * stalled, it transfers leadership. If its process was paused, it checks that it is still the
   * leader.
   */
  | (Event<'leader-stalled'> & { readonly why: 'disk' | 'state-machine' | 'process' })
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
   * The leader stopped retaining log entries for a follower that is catching up from a snapshot,
   * because the follower cannot keep up with new writes.
   */
  | (Event<'peer-fell-behind'> & { readonly peer: NodeId; readonly limitBytes: number })
  /** A member has a different cluster id, and cannot participate in this cluster. */
  | (Event<'peer-is-foreign'> & { readonly peer: NodeId })
  /** This node was removed from the cluster by the log entry at `index`. */
  | (Event<'node-removed'> & { readonly index: LogIndex })
  | (Event<'node-failed'> & { readonly cause: unknown })

/** Called synchronously with every event. An exception stops the node. */
export type Trace = (event: RaftEvent) => void

/** Transport events for logging. A persistent failure is reported once, not on every attempt. */
export type TransportEvent =
  | { readonly type: 'peer-connected'; readonly peer: NodeId; readonly address: string }
  | {
      readonly type: 'peer-unreachable'
      readonly peer: NodeId
      readonly address: string
      readonly why: string
    }
  /** An inbound connection was rejected: it is not from a peer, or violated the protocol. */
  | { readonly type: 'connection-refused'; readonly remote: string; readonly why: string }
  /** An outgoing message was dropped because it is too large or invalid. */
  | { readonly type: 'message-refused'; readonly peer: NodeId; readonly why: string }
