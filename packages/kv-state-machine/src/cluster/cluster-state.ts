/**
 * The replicated state of the cluster besides keys: member attributes, alarms and a downgrade. The
 * membership itself is part of Raft's state, not of this one.
 */
import type {
  Alarm,
  AlarmRequest,
  AlarmResult,
  DowngradeRequest,
  KvCommand,
  KvErrorCode,
  MemberAttributes,
  Operation,
  ForgetMembersRequest,
} from '../commands/types.ts'

/** Immutable: a snapshot may refer to it. */
export interface ClusterState {
  readonly members: ReadonlyMap<string, MemberAttributes>
  /** Ordered by {@link byMember}, without duplicates. */
  readonly alarms: readonly Alarm[]
  /** The target version of a downgrade; empty if there is none. */
  readonly downgradeTarget: string
}

export const EMPTY_CLUSTER: ClusterState = {
  members: new Map(),
  alarms: [],
  downgradeTarget: '',
}

export function publishMember(cluster: ClusterState, member: MemberAttributes): ClusterState {
  return { ...cluster, members: new Map(cluster.members).set(member.id, member) }
}

/**
 * Deletes the attributes and the alarms of removed members, since only the member itself clears its
 * alarms.
 */
export function forgetMembers(cluster: ClusterState, { ids }: ForgetMembersRequest): ClusterState {
  const gone = new Set(ids)
  return {
    ...cluster,
    members: new Map([...cluster.members].filter(([id]) => !gone.has(id))),
    alarms: cluster.alarms.filter(({ memberId }) => !gone.has(memberId)),
  }
}

/** Raises or clears an alarm. `changed` contains it if its state changed. */
export function changeAlarm(
  cluster: ClusterState,
  { action, alarm }: AlarmRequest,
): { readonly cluster: ClusterState; readonly changed: AlarmResult['changed'] } {
  const others = cluster.alarms.filter((each) => byMember(each, alarm) !== 0)
  const isRaised = others.length < cluster.alarms.length
  if (isRaised === (action === 'raise')) return { cluster, changed: [] }
  const alarms = action === 'raise' ? [...others, alarm].sort(byMember) : others
  return { cluster: { ...cluster, alarms }, changed: [alarm] }
}

export function setDowngrade(cluster: ClusterState, { target }: DowngradeRequest): ClusterState {
  return { ...cluster, downgradeTarget: target }
}

/**
 * The error for a command that an active alarm forbids, or null. Commands that free space are
 * permitted.
 */
export function errorByAlarm({ alarms }: ClusterState, command: KvCommand): KvErrorCode | null {
  if (alarms.length === 0) return null
  if (alarms.some(({ type }) => type === 'corrupt') && CHANGES_KEYS.has(command.type))
    return 'CORRUPT'
  return alarms.some(({ type }) => type === 'no-space') && needsSpace(command) ? 'NO_SPACE' : null
}

const CHANGES_KEYS: ReadonlySet<KvCommand['type']> = new Set([
  'put',
  'delete-range',
  'txn',
  'compact',
  'lease-grant',
  'lease-revoke',
])

/** As in etcd, a transaction is rejected if either branch contains a put. */
function needsSpace(command: KvCommand): boolean {
  if (command.type === 'txn') return puts(command)
  return command.type === 'put' || command.type === 'lease-grant'
}

function puts(operation: Operation): boolean {
  if (operation.type !== 'txn') return operation.type === 'put'
  const { success, failure } = operation.request
  return success.some(puts) || failure.some(puts)
}

/** Orders by member, then by type: the same order on every node. */
export function byMember(a: Alarm, b: Alarm): number {
  if (a.memberId !== b.memberId) return a.memberId < b.memberId ? -1 : 1
  if (a.type === b.type) return 0
  return a.type < b.type ? -1 : 1
}
