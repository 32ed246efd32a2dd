import type { Metric, RaftNode, RunningNode } from '@coracle/raft-core'
import { metricsFrom, statusMetrics } from '@coracle/raft-core/internal'
import type { KvStateMachine } from '../machine/contract.ts'
import type { Rejections } from './execute.ts'

interface Parts {
  /** A node in a worker thread reports only its status. */
  readonly node: RaftNode & Partial<Pick<RunningNode, 'metrics'>>
  readonly stateMachine: KvStateMachine
  readonly quotaBackendBytes: number
  readonly leaseCount: number
  readonly expiryLagMs: number
  readonly rejections: Rejections
}

export function storeMetrics(parts: Parts): readonly Metric[] {
  const { node, stateMachine, quotaBackendBytes, leaseCount, expiryLagMs, rejections } = parts
  const rejected = Object.entries(rejections).map(([reason, value]) => ({
    labels: { reason },
    value,
  }))
  return [
    ...(node.metrics?.() ?? statusMetrics(node.status())),
    ...metricsFrom('coracle_kv', [
      ['size_bytes', 'The size of the keys, values and history.', stateMachine.sizeInUse],
      ['quota_bytes', 'The limit on coracle_kv_size_bytes, or 0.', quotaBackendBytes],
      ['keys', 'Number of keys.', stateMachine.keyCount],
      ['leases', 'Number of leases.', leaseCount],
      [
        'lease_expiry_lag_seconds',
        'How overdue the oldest expired lease is, on the leader.',
        expiryLagMs / 1_000,
      ],
      ['watchers', 'Watches and mirrors on this member.', stateMachine.watchCounts().watchers],
      [
        'corrupted',
        '1 if the store has found corrupt data that is in use.',
        stateMachine.disk?.isCorrupted === true,
      ],
      ['writes_rejected_total', 'Writes rejected before they were proposed.', rejected],
    ]),
  ]
}
