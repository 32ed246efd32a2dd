/** Creates a member's Prometheus metrics. */
import { type Environment, systemEnvironment } from '@coracle/raft-core'
import { checkOptionNames } from '@coracle/raft-core/checks'
import { Registry } from 'prom-client'
import type { EtcdMetrics } from '../options/metrics.ts'
import { applyTimes } from './apply-metrics.ts'
import { LongSpans } from './long-spans.ts'
import { measuredStateMachine } from './measured-state-machine.ts'
import { measuredStorage } from './measured-storage.ts'
import { measuredTransport } from './measured-transport.ts'
import { peerTraffic } from './peer-metrics.ts'
import { processMetrics } from './process-metrics.ts'
import { raftCounts, raftEventMetrics } from './raft-metrics.ts'
import { storageTimes } from './storage-metrics.ts'

export function etcdMetrics(
  options: { readonly environment?: Environment | undefined } = {},
): EtcdMetrics {
  checkOptionNames('etcdMetrics', options, ['environment'])
  const { environment = systemEnvironment() } = options
  const registry = new Registry()
  const now = (): number => environment.now()
  const counts = raftCounts(now, applyTimes(registry))
  const times = storageTimes(registry)
  const appends = new LongSpans()
  const traffic = peerTraffic(registry, now)
  raftEventMetrics(registry, counts)
  processMetrics(registry)
  return {
    registry,
    trace: counts.trace,
    measureStorage: (storage) => measuredStorage(storage, { ...times, appends }, now),
    recordAppend({ ms, bytes }) {
      appends.begin(now() - ms)
      appends.end(now())
      times.appended(ms / 1_000, bytes)
    },
    measureStateMachine: (machine) => measuredStateMachine(machine, times, now),
    measureTransport: (transport) => measuredTransport(transport, traffic, now),
    findLongestAppendMs: (since) => appends.findLongestMs(since, now()),
  }
}
