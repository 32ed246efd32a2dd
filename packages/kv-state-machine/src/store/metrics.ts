import type { Metric, RaftNode, RunningNode } from '@coracle/raft-core'
import { metricsFrom, statusMetrics } from '@coracle/raft-core/internal'
import type { KvStateMachine } from '../machine/contract.ts'

interface Parts {
  /** A node in a worker thread reports only its status. */
  readonly node: RaftNode & Partial<Pick<RunningNode, 'metrics'>>
  readonly stateMachine: KvStateMachine
  readonly quotaBackendBytes: number
}

export function storeMetrics({ node, stateMachine, quotaBackendBytes }: Parts): readonly Metric[] {
  return [
    ...(node.metrics?.() ?? statusMetrics(node.status())),
    ...metricsFrom('coracle_kv', [
      ['size_bytes', 'The size of the keys, values and history.', stateMachine.sizeInUse],
      ['quota_bytes', 'The limit on coracle_kv_size_bytes, or 0.', quotaBackendBytes],
      ['keys', 'Number of keys.', stateMachine.keyCount],
      ['leases', 'Number of leases.', stateMachine.leases().length],
      ['watchers', 'Watches and mirrors on this member.', stateMachine.watchCounts().watchers],
    ]),
  ]
}
