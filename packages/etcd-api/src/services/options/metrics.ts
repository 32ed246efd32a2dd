import type { DurableStateMachine, Storage, Trace, Transport } from '@coracle/raft-core'
import type { Registry } from 'prom-client'

/**
 * Create it before the node, wrap the node's storage and transport with it, and pass it to the
 * server, which adds its own metrics and serves all of them under `/metrics`. One instance per
 * member: a second server with the same instance throws an Error.
 *
 * @example
 * const metrics = etcdMetrics()
 * const node = await startNode({
 *   ...parts,
 *   storage: metrics.measureStorage(storage),
 *   trace: metrics.trace,
 * })
 * await using server = await etcdServer({ node, stateMachine, metrics, ...options })
 */
export interface EtcdMetrics {
  /** All metrics. More can be added, and the registry can be merged into another one. */
  readonly registry: Registry
  /** Counts the events of the node. */
  readonly trace: Trace
  /** Wraps a storage to measure its writes. */
  measureStorage(storage: Storage): Storage
  /** Wraps a durable state machine to measure its snapshots, which are not in the storage. */
  measureStateMachine<Result>(machine: DurableStateMachine<Result>): DurableStateMachine<Result>
  /** Wraps a transport to measure bytes and round trips per peer. */
  measureTransport(transport: Transport): Transport
  /**
   * The longest write of the log that has ended after `since` on the environment's clock, or still runs.
   *
   * @internal
   */
  findLongestAppendMs?(since: number): number
  /**
   * Makes the text of `/metrics` from that of the registry. Never rejects.
   *
   * @internal
   */
  readonly addOthers?: (own: string) => Promise<string>
}
