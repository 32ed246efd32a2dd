import type { Environment, NodeId, Transport } from '@coracle/raft-core'

/** The context passed to a custom transport factory. */
export interface TransportWorld {
  /** Virtual clock and seeded random source. Use it for all delays and random choices. */
  readonly environment: Environment
}

/**
 * The network that connects a cluster's transports. For an example, see `memoryNetwork` in
 * transport-memory.
 */
export interface TestedNetwork {
  /**
   * Creates a transport each time a node starts. It is disposed when the node shuts down or
   * crashes.
   */
  transport(id: NodeId): Transport
  /** Starts dropping all messages that the node `from` sends to the node `to`. */
  cut(from: NodeId, to: NodeId, options: { readonly oneWay: true }): void
  /** Heals all partitions. */
  heal(): void
  /** Sets the message loss probability. */
  lose(probability: number): void
  /** Sets the message latency range. */
  delay(delay: { readonly minMs: number; readonly maxMs: number }): void
}
