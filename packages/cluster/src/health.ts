/** Types for cluster health reports, and functions that export a report as metrics. */
import {
  type ClusterId,
  formatMetrics as formatCoreMetrics,
  type LogIndex,
  type Metric as CoreMetric,
  type NodeId,
  type Peer,
  type Term,
} from '@coracle/raft-core'
import { metricsFrom } from '@coracle/raft-core/internal'

export interface Health {
  /** ID of the reporting member. */
  readonly id: NodeId
  /**
   * The cluster ID, shared by all members. Changes after a restore. Null until the first election.
   */
  readonly clusterId: ClusterId | null
  /**
   * Whether this member can serve requests: it is in contact with a leader, has a working disk and
   * is caught up.
   */
  readonly isReady: boolean
  /** The leader's ID, or null if this member is not in contact with a leader. */
  readonly leader: NodeId | null
  readonly term: Term
  readonly commitIndex: LogIndex
  readonly appliedIndex: LogIndex
  /** Number of leader changes seen by this process. */
  readonly leaderChanges: number
  /**
   * Number of additional voter failures that the cluster can tolerate. The loss of an entire `zone`
   * counts as one failure. The value is 0 if there is no leader, and null if the leader was not
   * queried or did not respond.
   */
  readonly tolerance: number | null
  readonly members: readonly MemberHealth[]
  /** Time until this member's certificate or one of its issuers expires. Omitted without TLS. */
  readonly certificateExpirySeconds?: number
  /** Human-readable descriptions of problems that need operator attention. */
  readonly warnings: readonly string[]
}

export interface MemberHealth extends Peer {
  readonly role: 'leader' | 'voter' | 'learner'
  /** Replication lag in log entries. Null if the leader was not queried or did not respond. */
  readonly lag: number | null
  /**
   * Milliseconds since the member last responded to a leader. Null if the leader was not queried or
   * did not respond.
   */
  readonly silentMs: number | null
  /** The member's `zone` option, if reported to the leader. */
  readonly zone?: string
}

/** A metric that follows Prometheus naming conventions. */
export interface Metric extends CoreMetric {
  readonly type: 'gauge' | 'counter'
}

/**
 * Converts a health report to plain metric objects for OpenTelemetry or another metrics library.
 * Always returns the same set of metrics. A metric with an unknown value has no samples.
 */
export function toMetrics(health: Health): readonly Metric[] {
  const each = (measure: (member: MemberHealth) => number | null): Metric['samples'] =>
    health.members.flatMap((member) => {
      const value = measure(member)
      const labels = { member: member.id, address: member.address }
      return value === null ? [] : [{ labels, value }]
    })
  return metricsFrom('coracle_cluster', [
    ['ready', 'Whether this member is ready.', health.isReady],
    ['has_leader', 'Whether this member is in contact with a leader.', health.leader !== null],
    ['is_leader', 'Whether this member is the leader.', health.leader === health.id],
    [
      'leader_changes_total',
      'Number of leader changes seen by this process.',
      health.leaderChanges,
    ],
    ['term', 'The current term.', health.term],
    ['commit_index', 'Index of the last committed log entry.', health.commitIndex],
    ['applied_index', 'Index of the last applied log entry.', health.appliedIndex],
    [
      'tolerance',
      'Number of additional voter or zone failures the cluster can tolerate.',
      health.tolerance ?? [],
    ],
    ['warnings', 'Number of problems that need operator attention.', health.warnings.length],
    [
      'certificate_expiry_seconds',
      "Time until this member's certificate or one of its issuers expires.",
      health.certificateExpirySeconds ?? [],
    ],
    [
      'member_is_voter',
      'Whether the member is a voter.',
      each(({ role }) => Number(role !== 'learner')),
    ],
    ['member_lag_entries', 'Replication lag in log entries.', each(({ lag }) => lag)],
    [
      'member_silence_seconds',
      'Time since the member last responded to the leader.',
      each(({ silentMs }) => (silentMs === null ? null : silentMs / 1_000)),
    ],
  ])
}

/**
 * Formats a health report in the Prometheus text exposition format. `labels` are added to every series.
 * To export several members, list each report with its own labels in one call.
 *
 * Throws a RangeError if a label's name is invalid or is already in use, such as `member` or `address`,
 * or if two series are identical.
 *
 * @example
 * response.end(formatMetrics(member.health()))
 */
export function formatMetrics(
  health:
    | Health
    | readonly { readonly health: Health; readonly labels: Readonly<Record<string, string>> }[],
  labels?: Readonly<Record<string, string>>,
): string {
  const metrics =
    'members' in health
      ? toMetrics(health)
      : health.map((each) => ({ metrics: toMetrics(each.health), labels: each.labels }))
  return formatCoreMetrics(metrics, labels)
}
