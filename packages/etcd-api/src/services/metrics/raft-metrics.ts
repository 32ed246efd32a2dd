/** Coracle-specific Raft metrics. */
import type { MessageType, RaftEvent, Trace } from '@coracle/raft-core'
import { statusMetrics } from '@coracle/raft-core/internal'
import { Gauge, type Registry } from 'prom-client'
import type { EtcdNode } from '../options/node.ts'
import { counter, counters, type Sample } from './collect.ts'

/**
 * Counters for Raft trace events. They are updated for every message, so they are plain numbers
 * rather than slower Prometheus counters.
 */
export interface RaftCounts {
  readonly trace: Trace
  readonly sent: Map<MessageType, number>
  readonly received: Map<MessageType, number>
  readonly ignored: Map<MessageType, number>
  elections: number
  truncations: number
  stalls: number
  snapshotsTaken: number
  snapshotsInstalled: number
}

/** `onApplied` receives the time from commit to apply, in seconds. */
export function raftCounts(now: () => number, onApplied: (seconds: number) => void): RaftCounts {
  /**
   * The oldest commit that has not been applied yet: its log index and the time it was committed.
   */
  let committed: { readonly index: number; readonly at: number } | null = null
  const trace = (event: RaftEvent): void => {
    switch (event.type) {
      case 'message-sent':
        return add(counts.sent, event.message)
      case 'message-received':
        return add(counts.received, event.message)
      case 'message-ignored':
        return add(counts.ignored, event.message)
      case 'entries-committed':
        committed ??= { index: event.index, at: now() }
        return
      case 'entries-applied':
        if (committed === null || event.index < committed.index) return
        onApplied((now() - committed.at) / 1_000)
        committed = null
        return
      case 'election-started':
        counts.elections += 1
        return
      case 'entries-truncated':
        counts.truncations += 1
        return
      case 'snapshot-taken':
        counts.snapshotsTaken += 1
        return
      case 'snapshot-installed':
        counts.snapshotsInstalled += 1
        return
      case 'leader-stalled':
        counts.stalls += 1
        return
      case 'entries-appended':
      case 'membership-changed':
      case 'node-failed':
      case 'node-removed':
      case 'peer-fell-behind':
      case 'snapshot-send-failed':
      case 'peer-is-foreign':
      case 'role-changed':
      case 'vote-granted':
      case 'vote-refused':
    }
  }
  const counts: RaftCounts = {
    trace,
    sent: new Map(),
    received: new Map(),
    ignored: new Map(),
    elections: 0,
    truncations: 0,
    stalls: 0,
    snapshotsTaken: 0,
    snapshotsInstalled: 0,
  }
  return counts
}

function add<Key>(counts: Map<Key, number>, key: Key): void {
  counts.set(key, (counts.get(key) ?? 0) + 1)
}

export function raftEventMetrics(registry: Registry, counts: RaftCounts): void {
  const messages = (name: string, help: string, by: ReadonlyMap<MessageType, number>): void =>
    counters(
      registry,
      { name: `coracle_raft_messages_${name}_total`, help, labels: ['type'] },
      () => [...by].map(([type, count]): Sample => [count, type]),
    )
  messages('sent', 'Messages sent to other members.', counts.sent)
  messages('received', 'Messages from other members.', counts.received)
  messages('ignored', 'Messages that were outdated or for another member.', counts.ignored)
  const events: readonly [name: string, help: string, read: () => number][] = [
    ['elections', 'Elections that this member started.', () => counts.elections],
    ['truncations', 'Truncations of conflicting log entries.', () => counts.truncations],
    ['leader_stalls', 'Times that this member stalled as the leader.', () => counts.stalls],
    ['snapshots_taken', 'Snapshots taken.', () => counts.snapshotsTaken],
    [
      'snapshots_installed',
      'Snapshots installed from the leader.',
      () => counts.snapshotsInstalled,
    ],
  ]
  for (const [name, help, read] of events)
    counter(registry, { name: `coracle_raft_${name}_total`, help }, read)
  // Report event-loop stalls under etcd's metric for late heartbeats, because a stall delays
  // heartbeats.
  const late = {
    name: 'etcd_server_heartbeat_send_failures_total',
    help: 'Stalls of this member as the leader.',
  }
  counter(registry, late, () => counts.stalls)
}

export function raftStatusMetrics(registry: Registry, node: Pick<EtcdNode, 'status'>): void {
  for (const [at, { name, help }] of statusMetrics(node.status()).entries()) {
    const metric = new Gauge({
      name,
      help,
      labelNames: ['role', 'peer'],
      registers: [registry],
      collect() {
        metric.reset()
        for (const { labels, value } of statusMetrics(node.status())[at]?.samples ?? [])
          metric.set(labels, value)
      },
    })
  }
}
