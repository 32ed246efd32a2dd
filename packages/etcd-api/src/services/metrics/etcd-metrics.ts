/** Prometheus metrics of a member, from its storage to its clients. */
import {
  type DurableStateMachine,
  type Environment,
  type Storage,
  systemEnvironment,
  type Trace,
  type Transport,
} from '@coracle/raft-core'
import { Registry } from 'prom-client'
import { applyTimes } from './apply-metrics.ts'
import { measuredStateMachine } from './measured-state-machine.ts'
import { measuredStorage } from './measured-storage.ts'
import { measuredTransport } from './measured-transport.ts'
import { peerTraffic } from './peer-metrics.ts'
import { processMetrics } from './process-metrics.ts'
import { raftCounts, raftEventMetrics } from './raft-metrics.ts'
import { storageTimes } from './storage-metrics.ts'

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
}

export function etcdMetrics(options: { readonly environment?: Environment } = {}): EtcdMetrics {
  const { environment = systemEnvironment() } = options
  const registry = new Registry()
  const now = (): number => environment.now()
  const counts = raftCounts(now, applyTimes(registry))
  const times = storageTimes(registry)
  const traffic = peerTraffic(registry, now)
  raftEventMetrics(registry, counts)
  processMetrics(registry)
  return {
    registry,
    trace: counts.trace,
    measureStorage: (storage) => measuredStorage(storage, times, now),
    measureStateMachine: (machine) => measuredStateMachine(machine, times, now),
    measureTransport: (transport) => measuredTransport(transport, traffic, now),
  }
}
