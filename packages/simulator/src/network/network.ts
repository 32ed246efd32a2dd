import type { Message, NodeId, Transport } from '@coracle/raft-core'

/** The network's view of a node. */
export interface Endpoint {
  readonly id: NodeId
  /** Whether the node uses a newer protocol version. */
  readonly isLaterVersion: boolean
  /** Whether the node uses an older protocol version. */
  readonly isEarlierVersion?: boolean
  readonly isAlive: () => boolean
  /** Returns the time at which the stalled event loop resumes. */
  readonly stalledUntil: () => number
  readonly sent: (message: Message, bytes: Uint8Array) => void
}

/** All links between the nodes. */
export interface Network {
  attach(endpoint: Endpoint): Transport
  /** Disconnects a stopped node and aborts its streams. */
  leave(id: NodeId): void
  /** Reports to `to` that `peer` is down, even if it is running. */
  reportDown(peer: NodeId, to: NodeId): void
  /** Drops everything sent from `from` to `to` from now on. */
  cut(from: NodeId, to: NodeId): void
  /** Heals all partitions. */
  heal(): void
  /** Stops injecting delays and message loss. */
  endFaults(): void
}
