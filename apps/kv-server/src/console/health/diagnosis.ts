/** Diagnoses cluster problems and suggests remedies, for the console and `coracle status`. */
import { BACKUP_KEYS, freezeOf } from '@coracle/etcd-protocol/internal'
import { formatBytes, formatCount, formatDuration } from '../../base/text/units.ts'
import type { BackupFacts } from './backup.ts'

export interface ClusterFacts {
  readonly members: readonly MemberFacts[]
  readonly alarms: readonly { readonly memberId: string; readonly type: 'NOSPACE' | 'CORRUPT' }[]
  /** Recent leader elections. Undefined for etcd clusters, which do not report them. */
  readonly elections?: readonly { readonly ageMs: number }[]
  /**
   * Whether a linearizable read succeeded. Checked only if a majority of the members is unreachable
   * from this client.
   */
  readonly hasQuorum?: boolean
  readonly backup?: BackupFacts | null
}

export interface MemberFacts {
  /** The member ID. All IDs in this module are hexadecimal. */
  readonly id: string
  /** The member name. Empty if the member has not started yet. */
  readonly name: string
  readonly isLearner: boolean
  /** The member's status, or null if the member is unresponsive. */
  readonly status: StatusFacts | null
  /** How long the member has been unresponsive, if known. */
  readonly silentMs?: number
}

export interface StatusFacts {
  readonly leaderId: string | null
  /** The term of the last applied entry. */
  readonly term: number
  /** The Raft applied index, or 0 if the member does not report it. */
  readonly appliedIndex: number
  readonly version: string
  readonly sizeInUseBytes: number
  /** The storage quota, or 0 if it is disabled or not reported. */
  readonly quotaBytes: number
  /** Bytes counted against the quota: the file size in etcd, the size in use in Coracle. */
  readonly quotaUsedBytes: number
  /** The `errors` field of the status response. */
  readonly errors: readonly string[]
  /** The p99 latency of recent Raft log writes. */
  readonly fsyncMs?: number
  /** The member's `--leader-priority`. Undefined for etcd. */
  readonly leaderPriority?: number
}

export interface Finding {
  /** A finding is `critical` if requests are failing or data is at risk. */
  readonly severity: 'ok' | 'warning' | 'critical'
  readonly text: string
  /** The suggested remedy, with commands in backticks. May be empty. */
  readonly advice: string
}

type ReachableMember = MemberFacts & { readonly status: StatusFacts }

/**
 * The replication lag that triggers a warning. Members are polled at slightly different times, so a
 * smaller lag is normal under load.
 */
const LAG_ENTRIES = 5_000
const QUOTA_SHARE = 0.8
/**
 * The fsync latency threshold for the slow disk warning. It is twice the heartbeat interval,
 * because histogram buckets can overstate latency by a factor of two.
 */
const SLOW_FSYNC_MS = 200
const FREQUENT_ELECTIONS = { count: 4, withinMs: 15 * 60_000 }
/**
 * The age at which a backup is considered stale. The Prometheus alerting rules use the same
 * threshold.
 */
const BACKUP_AGE_MS = 300_000
const RECENT_GAP_MS = 86_400_000
const SEVERITIES = ['critical', 'warning', 'ok']

/** Returns the findings, most severe first. A healthy cluster yields a single `ok` finding. */
export function diagnose(facts: ClusterFacts): readonly Finding[] {
  const findings = [
    availability,
    alarms,
    migration,
    space,
    replication,
    disks,
    elections,
    versions,
    backups,
  ]
    .flatMap((check) => Array.from(check(facts)))
    .sort((a, b) => SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity))
  return findings.length > 0 ? findings : [healthy(facts)]
}

/** Returns the current leader. If members report different leaders, the highest term wins. */
export function findLeader({ members }: ClusterFacts): MemberFacts | null {
  const led = members.filter(isWorking).sort((a, b) => b.status.term - a.status.term)
  return members.find(({ id }) => id === led[0]?.status.leaderId) ?? null
}

/** Whether fewer than a quorum of voters responded. */
export function lacksReachableQuorum({ members }: ClusterFacts): boolean {
  const voters = members.filter(({ isLearner }) => !isLearner)
  return voters.filter(isReachable).length < countQuorum(voters)
}

function healthy(facts: ClusterFacts): Finding {
  const spare = spareVoters(facts)
  const text =
    spare === 0
      ? 'The cluster is healthy. It needs three voting members to survive the loss of one.'
      : `The cluster is healthy, and would survive the loss of ${spare === 1 ? 'one member' : `${spare} members`}.`
  return { severity: 'ok', text, advice: '' }
}

function* availability(facts: ClusterFacts): Iterable<Finding> {
  const { members } = facts
  const silent = members.filter((member) => !isReachable(member))
  if (lacksReachableQuorum(facts)) {
    yield facts.hasQuorum ? unreachable(silent) : lostQuorum(facts, silent)
    return
  }
  const spare = spareVoters(facts)
  if (spare < 0) {
    yield critical(
      [...silent.map(silence), 'The cluster has no leader, and accepts no writes.'].join(' '),
      'Elections normally take a few seconds. If this persists, check connectivity between the peer URLs.',
    )
    return
  }
  const losses = spare === 1 ? 'one more loss' : `${spare} more losses`
  const outlook = `The cluster works, and would ${spare === 0 ? 'not survive another loss' : `survive ${losses}`}.`
  for (const member of silent)
    yield warning(
      `${silence(member)} ${member.isLearner ? 'It is a learner, so the quorum is not affected.' : outlook}`,
      `Start the member or check its network. If it is permanently lost, run \`coracle member remove ${member.id}\` before adding a replacement.`,
    )
  const isolated = members.filter(({ status }) => status?.leaderId === null)
  if (isolated.length > 0)
    yield warning(
      `${formatClause(isolated, 'is running, but has', 'are running, but have')} no contact with the leader. ${outlook}`,
      'Check peer connectivity and peer certificates.',
    )
}

/**
 * Builds the warning shown when the cluster has a quorum but this client cannot reach most members.
 * This is common when connecting through a tunnel or from outside a container network.
 */
function unreachable(silent: readonly MemberFacts[]): Finding {
  return warning(
    `The cluster has a quorum, but ${silent.map(formatMember).join(', ')} cannot be reached from here. Some of them may be down.`,
    'Pass a reachable address for every member to `--endpoints`.',
  )
}

function lostQuorum({ members }: ClusterFacts, silent: readonly MemberFacts[]): Finding {
  const voters = members.filter(({ isLearner }) => !isLearner)
  const answering = voters.filter(isReachable).length
  const count = `The cluster needs ${countQuorum(voters)} of its ${voters.length} voting members to accept writes, and ${answering === 1 ? '1 is responding' : `${answering} are responding`}.`
  return critical(
    [...silent.map(silence), count].join(' '),
    'Start the missing members. If they are running, repair the network: they may have a quorum among themselves. Only if their data is lost, recover from a surviving member, which is more recent than a backup: see "Disaster recovery after quorum loss" in the manual.',
  )
}

function silence(member: MemberFacts): string {
  const { name, id, silentMs = 0 } = member
  if (name === '') return `Member ${id} was added, and has not started.`
  if (silentMs < 1_000) return `${name} is not responding.`
  return `${name} has not responded for ${formatDuration(silentMs)}.`
}

function* migration(facts: ClusterFacts): Iterable<Finding> {
  if (facts.alarms.some(isFreeze))
    yield critical(
      '`coracle migrate` has blocked writes to this cluster (alarm CORRUPT). The data is intact, but may be stale.',
      'Rerun that command to see the migration status. If you disarm the alarm after the cutover, both clusters accept writes.',
    )
  const errors = new Set(facts.members.flatMap(({ status }) => status?.errors ?? []))
  for (const error of errors)
    if (error.startsWith('unfinished migration:')) yield warning(`There is an ${error}.`, '')
}

/** Whether `coracle migrate` raised the alarm to block writes. */
export function isFreeze({ type, memberId }: ClusterFacts['alarms'][number]): boolean {
  return type === 'CORRUPT' && freezeOf(BigInt(`0x${memberId}`)) !== null
}

function* alarms(facts: ClusterFacts): Iterable<Finding> {
  const names = (type: string): string =>
    facts.alarms
      .filter((alarm) => alarm.type === type && !isFreeze(alarm))
      .map(({ memberId }) => facts.members.find(({ id }) => id === memberId)?.name || memberId)
      .join(', ')
  if (names('CORRUPT') !== '')
    yield critical(
      `The data of ${names('CORRUPT')} differs from that of the other members (alarm CORRUPT). The cluster rejects writes.`,
      'Stop the member that differs from the majority, disarm the alarm, then replace the member.',
    )
  if (names('NOSPACE') !== '')
    yield critical(
      `${names('NOSPACE')} ran out of space (alarm NOSPACE). The cluster accepts only reads and deletes.`,
      'Check usage with `coracle du`. Delete keys, compact and defragment, then disarm the alarm.',
    )
}

/**
 * Warns if storage is nearly full. All members store the same data, so only the member closest to
 * its quota is reported.
 */
function* space(facts: ClusterFacts): Iterable<Finding> {
  if (facts.alarms.some(({ type }) => type === 'NOSPACE')) return
  const share = ({ status }: ReachableMember): number =>
    status.quotaBytes > 0 ? status.quotaUsedBytes / status.quotaBytes : 0
  const [fullest] = facts.members.filter(isReachable).sort((a, b) => share(b) - share(a))
  if (fullest === undefined || share(fullest) < QUOTA_SHARE) return
  const { quotaUsedBytes, sizeInUseBytes, quotaBytes } = fullest.status
  yield warning(
    `${formatMember(fullest)} uses ${Math.floor(100 * share(fullest))} % of its quota of ${formatBytes(quotaBytes)}. At the quota, the cluster rejects puts.`,
    sizeInUseBytes < quotaUsedBytes / 2
      ? `Run \`coracle defrag\`, which frees ${formatBytes(quotaUsedBytes - sizeInUseBytes)}.`
      : 'Check usage with `coracle du`. Compact the history, delete keys, or raise `--quota-backend-bytes`.',
  )
}

function* replication(facts: ClusterFacts): Iterable<Finding> {
  const appliedIndex = findLeader(facts)?.status?.appliedIndex ?? 0
  const catchingUp: MemberFacts[] = []
  for (const member of facts.members.filter(isWorking)) {
    const lag = appliedIndex - member.status.appliedIndex
    if (member.status.appliedIndex > 0 && lag >= LAG_ENTRIES)
      yield warning(
        `${formatMember(member)} is ${formatCount(lag)} entries behind the leader.`,
        'A restarted member catches up automatically. If the lag grows, check its disk, CPU and network.',
      )
    else if (member.status.errors.some((error) => error.startsWith('catching up:')))
      catchingUp.push(member)
  }
  if (catchingUp.length > 0)
    yield warning(
      `${formatClause(catchingUp, 'is', 'are')} catching up after starting.`,
      'No action is needed.',
    )
}

function* disks({ members }: ClusterFacts): Iterable<Finding> {
  const reachable = members.filter(isReachable)
  for (const error of new Set(reachable.flatMap(({ status }) => status.errors))) {
    // Alarms, migrations, a missing leader and replication lag are reported separately.
    if (/alarm:|migration:|no leader|catching up:/.test(error)) continue
    const affected = reachable.filter(({ status }) => status.errors.includes(error))
    yield critical(`${formatClause(affected, 'reports', 'report')}: ${error}.`, 'See the log.')
  }
  const latency = ({ status }: ReachableMember): number => status.fsyncMs ?? 0
  const slow = reachable.filter((member) => latency(member) > SLOW_FSYNC_MS)
  if (slow.length > 0)
    yield warning(
      `${formatClause(slow, 'has', 'have')} a slow disk or too little CPU time: p99 write latency is up to ${formatDuration(Math.max(...slow.map(latency)))}.`,
      'Check the CPU load and CPU limits. If the disk is the cause, move the data directory to a dedicated SSD.',
    )
}

function* elections(facts: ClusterFacts): Iterable<Finding> {
  const { count, withinMs } = FREQUENT_ELECTIONS
  const recent = facts.elections?.filter(({ ageMs }) => ageMs < withinMs).length ?? 0
  if (recent > count)
    yield warning(
      `The cluster has elected a leader ${recent} times in ${formatDuration(withinMs)}.`,
      'Unless members were restarted, look for a slow disk or network, or raise `--election-timeout`.',
    )
}

function* versions({ members }: ClusterFacts): Iterable<Finding> {
  const answering = members.filter(isReachable)
  if (new Set(answering.map(({ status }) => status.version)).size <= 1) return
  const list = answering
    .map((member) => `${formatMember(member)} ${member.status.version}`)
    .join(', ')
  yield warning(
    `The members run different versions: ${list}.`,
    'Finish the upgrade, one member at a time.',
  )
}

function* backups({ backup }: ClusterFacts): Iterable<Finding> {
  if (!backup) return
  const { to, revision, ageMs, runners, problem, warnings = [], gapAgeMs, closed } = backup
  for (const database of closed)
    yield critical(
      `An in-place restore has closed the database ${database}, so its requests are blocked.`,
      'If `coracle backup put-back` is no longer running, run it again.',
    )
  const none = gapAgeMs === null ? 'There is no backup yet.' : 'The backup cannot be restored.'
  const age = revision === 0 ? none : `The backup is ${formatDuration(ageMs)} old.`
  // A stale backup is normally critical. In a newly restored cluster it is only a warning, because
  // the backup status still describes the old cluster until a backup agent starts.
  const stalled = ageMs > BACKUP_AGE_MS && (to ?? problem) !== null ? critical : warning
  if (problem !== null)
    yield stalled(`${age} The backup agent reports: ${problem}.`, 'See its log.')
  else if (runners === 0)
    yield stalled(
      `${age} No backup agent is running.`,
      `Start \`coracle backup run\`. If backups are no longer needed, run \`coracle del ${BACKUP_KEYS.status}\`.`,
    )
  else if (ageMs > BACKUP_AGE_MS) yield warning(age, "See the backup agent's log.")
  for (const text of warnings)
    yield warning(`The backup needs attention: ${text}.`, "See the agents' logs.")
  if (gapAgeMs !== null && gapAgeMs < RECENT_GAP_MS)
    yield warning(
      `The backup had a gap ${formatDuration(gapAgeMs)} ago: the history was compacted before it was saved, or the archive lost files.`,
      '`coracle backup list` shows what can be restored. The agent logs the cause: after a compaction, keep more history; after lost files, check the storage and its lifecycle rules.',
    )
}

/**
 * Returns how many more voters can fail before the cluster loses quorum. The result is negative if
 * quorum is already lost.
 */
function spareVoters({ members }: ClusterFacts): number {
  const voters = members.filter(({ isLearner }) => !isLearner)
  return voters.filter(isWorking).length - countQuorum(voters)
}

function countQuorum(voters: readonly MemberFacts[]): number {
  return Math.floor(voters.length / 2) + 1
}

function isReachable(member: MemberFacts): member is ReachableMember {
  return member.status !== null
}

function isWorking(member: MemberFacts): member is ReachableMember {
  return isReachable(member) && member.status.leaderId !== null
}

function formatMember({ name, id }: MemberFacts): string {
  return name || id
}

/** Lists the members that share a finding, followed by the verb that agrees with their number. */
function formatClause(members: readonly MemberFacts[], singular: string, plural: string): string {
  return `${members.map(formatMember).join(', ')} ${members.length === 1 ? singular : plural}`
}

function warning(text: string, advice: string): Finding {
  return { severity: 'warning', text, advice }
}

function critical(text: string, advice: string): Finding {
  return { severity: 'critical', text, advice }
}
