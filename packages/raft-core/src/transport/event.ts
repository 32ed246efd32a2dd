import type { NodeId } from '../types.ts'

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
