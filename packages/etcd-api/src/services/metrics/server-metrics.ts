/** Server metrics, using etcd's metric names. */
import type { Registry } from 'prom-client'
import type { ServiceContext } from '../context/context.ts'
import { reportedQuota } from '../context/quota.ts'
import { ETCD_VERSION } from '../../protocol/version.ts'
import { backupMetrics } from './backup-metrics.ts'
import { counter, gauge, gauges } from './collect.ts'
import { type MaintenanceTimes, maintenanceMetrics } from './maintenance-metrics.ts'
import { mvccMetrics } from './mvcc-metrics.ts'
import { type Promotions, promotionMetrics } from './promotion-metrics.ts'
import { type EventCounts, watchMetrics } from './watch-metrics.ts'

/** The metrics that the services update themselves. */
export interface ServiceCounts {
  readonly events: EventCounts
  readonly maintenance: MaintenanceTimes
  readonly promotions: Promotions
}

export function serverMetrics(registry: Registry, context: ServiceContext): ServiceCounts {
  const { stateMachine, environment } = context.options
  membership(registry, context)
  proposals(registry, context)
  state(registry, context)
  backupMetrics(registry, context)
  const events = watchMetrics(registry, stateMachine)
  mvccMetrics(registry, stateMachine, events)
  return {
    events,
    maintenance: maintenanceMetrics(registry, () => environment.now()),
    promotions: promotionMetrics(registry),
  }
}

function membership(registry: Registry, context: ServiceContext): void {
  const { node, memberId } = context.options
  const flag = (name: string, help: string, read: () => boolean): void =>
    gauge(registry, { name: `etcd_server_${name}`, help }, () => Number(read()))
  flag('has_leader', '1 if this member has a leader.', () => node.status().leader !== null)
  flag('is_leader', '1 if this member is the leader.', () => node.status().role === 'leader')
  flag('is_learner', '1 if this member is a learner.', () => context.leadership.learner)
  counter(
    registry,
    {
      name: 'etcd_server_leader_changes_seen_total',
      help: 'Leader changes that this member has seen.',
    },
    () => context.leadership.changes,
  )
  const id = { name: 'etcd_server_id', help: 'The id of this member.', labels: ['server_id'] }
  gauges(registry, id, () => [[1, memberId.toString(16)]])
  const known = {
    name: 'etcd_network_known_peers',
    help: '1 for each member, 0 if it was removed.',
  }
  gauges(registry, { ...known, labels: ['Local', 'Remote'] }, () => {
    const { id: local, membership: now } = node.status()
    return [...now.peers, ...now.removed].map((peer) => [
      Number(now.peers.includes(peer)),
      local,
      peer.id,
    ])
  })
  const version = { name: 'etcd_server_version', help: 'The compatible version of etcd.' }
  gauges(registry, { ...version, labels: ['server_version'] }, () => [[1, ETCD_VERSION]])
  const cluster = { name: 'etcd_cluster_version', help: 'The cluster version.' }
  const minor = ETCD_VERSION.replace(/\.\d+$/, '')
  gauges(registry, { ...cluster, labels: ['cluster_version'] }, () => [[1, minor]])
  gauges(
    registry,
    {
      name: 'etcd_debugging_server_alarms',
      help: 'Active alarms.',
      labels: ['server_id', 'alarm_type'],
    },
    () =>
      context.options.stateMachine
        .alarms()
        .map((alarm) => [1, alarm.memberId, alarm.type === 'no-space' ? 'NOSPACE' : 'CORRUPT']),
  )
}

function proposals(registry: Registry, context: ServiceContext): void {
  const { node } = context.options
  const { proposals: proposed, reads } = context
  const committed = { name: 'etcd_server_proposals_committed_total', help: 'The commit index.' }
  gauge(registry, committed, () => node.status().commitIndex)
  const applied = { name: 'etcd_server_proposals_applied_total', help: 'The applied index.' }
  gauge(registry, applied, () => node.status().appliedIndex)
  const pending = { name: 'etcd_server_proposals_pending', help: 'Pending proposals.' }
  gauge(registry, pending, () => proposed.pending)
  const failed = { name: 'etcd_server_proposals_failed_total', help: 'Failed proposals.' }
  counter(registry, failed, () => proposed.failed)
  const reading = {
    name: 'etcd_server_read_indexes_failed_total',
    help: 'Failed linearizable reads.',
  }
  counter(registry, reading, () => reads.failed)
  const slow = {
    name: 'etcd_server_slow_read_indexes_total',
    help: 'Linearizable reads that timed out.',
  }
  counter(registry, slow, () => reads.timedOut)
}

function state(registry: Registry, context: ServiceContext): void {
  const { stateMachine: store, limits, isDiskFull } = context.options
  const full = { name: 'coracle_disk_full', help: '1 while this member waits for disk space.' }
  gauge(registry, full, () => Number(isDiskFull()))
  const numbers: readonly [name: string, help: string, read: () => number][] = [
    [
      'server_quota_backend_bytes',
      'The backend quota in bytes; -1 for none.',
      () => reportedQuota(limits),
    ],
    ['debugging_auth_revision', 'The revision of users and roles.', () => store.auth.revision],
    [
      'server_snapshot_apply_in_progress_total',
      '1 while a snapshot from the leader is being restored.',
      () => Number(store.counts.isRestoring),
    ],
  ]
  for (const [name, help, read] of numbers) gauge(registry, { name: `etcd_${name}`, help }, read)
}
