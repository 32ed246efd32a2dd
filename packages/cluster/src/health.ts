/** The health of a cluster as one member sees it, and the same as metrics. */
import { formatFamilies } from '@coracle/etcd-protocol/metrics'
import type { ClusterId, LogIndex, NodeId, Peer, Term } from '@coracle/raft-core'

export interface Health {
  /** The member that reports. */
  readonly id: NodeId
  /** The same on all members, and another one after a restore. Null until the first election. */
  readonly clusterId: ClusterId | null
  /** A call at this member would succeed: it hears from a leader, its disk works, and it keeps up. */
  readonly isReady: boolean
  /** Null if this member hears from none. */
  readonly leader: NodeId | null
  readonly term: Term
  readonly commitIndex: LogIndex
  readonly appliedIndex: LogIndex
  /** How often this process has seen a new leader. */
  readonly leaderChanges: number
  /**
   * How many more voters can be lost before the cluster stops. The voters of one `zone` count as one.
   * 0 without a leader; null if the leader was not asked, or did not answer.
   */
  readonly tolerance: number | null
  readonly members: readonly MemberHealth[]
  /** What needs an operator, as sentences. */
  readonly warnings: readonly string[]
}

export interface MemberHealth extends Peer {
  readonly role: 'leader' | 'voter' | 'learner'
  /** The entries of the leader that it has not acknowledged. Null whenever the leader's view is missing. */
  readonly lag: number | null
  /** The time since it last answered a leader. Null whenever `lag` is. */
  readonly silentMs: number | null
  /** Its option `zone`, if the leader knows it. */
  readonly zone?: string
}

/** One measurement, named by the conventions of Prometheus. */
export interface Metric {
  readonly name: string
  readonly help: string
  readonly type: 'gauge' | 'counter'
  readonly samples: readonly {
    readonly labels: Readonly<Record<string, string>>
    readonly value: number
  }[]
}

/**
 * The health as plain data, for the observable instruments of OpenTelemetry or any other library.
 * The list always has the same metrics; one whose value is not known has no samples.
 */
export function toMetrics(health: Health): readonly Metric[] {
  const own = (value: number | boolean | null): Metric['samples'] =>
    value === null ? [] : [{ labels: {}, value: Number(value) }]
  const each = (measure: (member: MemberHealth) => number | null): Metric['samples'] =>
    health.members.flatMap((member) => {
      const value = measure(member)
      const labels = { member: member.id, address: member.address }
      return value === null ? [] : [{ labels, value }]
    })
  const table: readonly (readonly [string, string, Metric['samples']])[] = [
    ['ready', 'Whether this member is ready.', own(health.isReady)],
    ['has_leader', 'Whether this member hears from a leader.', own(health.leader !== null)],
    ['is_leader', 'Whether this member leads.', own(health.leader === health.id)],
    [
      'leader_changes_total',
      'The new leaders that this process has seen.',
      own(health.leaderChanges),
    ],
    ['term', 'The current term.', own(health.term)],
    ['commit_index', 'The last entry known to be committed.', own(health.commitIndex)],
    ['applied_index', 'The last entry that this member has applied.', own(health.appliedIndex)],
    ['tolerance', 'How many more voters, or zones, can be lost.', own(health.tolerance)],
    ['warnings', 'The problems that need an operator.', own(health.warnings.length)],
    [
      'member_is_voter',
      'Whether the member votes.',
      each(({ role }) => Number(role !== 'learner')),
    ],
    ['member_lag_entries', 'The entries that the member lacks.', each(({ lag }) => lag)],
    [
      'member_silence_seconds',
      'The time since the member answered the leader.',
      each(({ silentMs }) => (silentMs === null ? null : silentMs / 1_000)),
    ],
  ]
  return table.map(([name, help, samples]) => ({
    name: `coracle_cluster_${name}`,
    help,
    type: name.endsWith('_total') ? 'counter' : 'gauge',
    samples,
  }))
}

/**
 * The health in the text format of Prometheus.
 *
 * @example
 * response.end(formatMetrics(member.health()))
 */
export function formatMetrics(health: Health): string {
  return formatFamilies(toMetrics(health))
}
