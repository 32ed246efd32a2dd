import type { Message, NodeId, Transport } from '@coracle/raft-core'

/** A node as its network sees it. */
export interface Endpoint {
  readonly id: NodeId
  /** It speaks a later version of the protocol. */
  readonly isLaterVersion: boolean
  /** It speaks an earlier version of the protocol. */
  readonly isEarlierVersion?: boolean
  readonly isAlive: () => boolean
  /** When the event loop ends its stall. */
  readonly stalledUntil: () => number
  readonly sent: (message: Message, bytes: Uint8Array) => void
}

/** All links between the nodes. */
export interface Network {
  attach(endpoint: Endpoint): Transport
  /** The node is down: its streams break. */
  leave(id: NodeId): void
  /** Tells `to` that the process of `peer` has ended, whether or not it has. */
  reportDown(peer: NodeId, to: NodeId): void
  /** Drops everything sent from `from` to `to` from now on. */
  cut(from: NodeId, to: NodeId): void
  /** Ends all cuts. */
  heal(): void
  /** Ends delays and losses. */
  endFaults(): void
}
