import type { DurableStateMachine, Storage, Trace, Transport } from '@coracle/raft-core'
import type { Registry } from 'prom-client'

/**
 * The Prometheus metrics of one member.
 *
 * Create the instance before the node, and use it to wrap the node's storage and transport. Then
 * pass it to the server, which adds its own metrics and serves them all at `/metrics`. Passing the
 * same instance to a second server throws an error.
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
  /** The Prometheus registry. You can add metrics to it or merge it into another registry. */
  readonly registry: Registry
  /** Trace callback that counts Raft events. */
  readonly trace: Trace
  /** Wraps the storage to record write metrics. */
  measureStorage(storage: Storage): Storage
  /**
   * Records a log append that another thread measured.
   *
   * @internal
   */
  readonly recordAppend?: (append: { readonly ms: number; readonly bytes: number }) => void
  /** Wraps a durable state machine to time its snapshot writes, which bypass the Raft storage. */
  measureStateMachine<Result>(machine: DurableStateMachine<Result>): DurableStateMachine<Result>
  /** Wraps a transport to measure bytes and round trips per peer. */
  measureTransport(transport: Transport): Transport
  /**
   * Returns the duration of the longest log append that is in flight or ended after `since` (an
   * `Environment.now` timestamp).
   *
   * @internal
   */
  findLongestAppendMs?(since: number): number
  /**
   * Adds extra metrics to the registry's rendered output. Never rejects.
   *
   * @internal
   */
  readonly addOthers?: (own: string) => Promise<string>
}
