/**
 * Replicated cluster metadata: member attributes, alarms, the downgrade target and the cluster
 * records. Membership itself is managed by Raft.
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
import { decodeRecord, encodeRecord, encodeRecords, recordNameOf } from './record-codec.ts'
import { type ClusterRecords, NO_RECORDS } from './records.ts'

/** The cluster metadata. It is immutable, so snapshots can reference it without copying. */
export interface ClusterState {
  readonly members: ReadonlyMap<string, MemberAttributes>
  /** Active alarms, sorted by member id and type, without duplicates. */
  readonly alarms: readonly Alarm[]
  /** The target version of a downgrade; empty if there is none. */
  readonly downgradeTarget: string
  readonly records: ClusterRecords
}

export const EMPTY_CLUSTER: ClusterState = {
  members: new Map(),
  alarms: [],
  downgradeTarget: '',
  records: NO_RECORDS,
}

export function setRecords(cluster: ClusterState, records: Partial<ClusterRecords>): ClusterState {
  return { ...cluster, records: { ...cluster.records, ...records } }
}

/** Sets the attributes of a member, or the record that they encode. */
export function publishMember(cluster: ClusterState, member: MemberAttributes): ClusterState {
  const name = recordNameOf(member.id)
  if (name !== null) return setRecords(cluster, { [name]: decodeRecord(name, member) })
  return { ...cluster, members: new Map(cluster.members).set(member.id, member) }
}

/**
 * Deletes the attributes and alarms of removed members, which can no longer clear their own alarms.
 * The id of a record deletes that record.
 */
export function forgetMembers(cluster: ClusterState, { ids }: ForgetMembersRequest): ClusterState {
  const gone = new Set(ids)
  const names = ids.flatMap((id) => recordNameOf(id) ?? [])
  return {
    ...setRecords(cluster, Object.fromEntries(names.map((name) => [name, null]))),
    members: new Map([...cluster.members].filter(([id]) => !gone.has(id))),
    alarms: cluster.alarms.filter(({ memberId }) => !gone.has(memberId)),
  }
}

/** Returns the attributes of a member, or the encoded record that has this id. */
export function findMember(cluster: ClusterState, id: string): MemberAttributes | null {
  const name = recordNameOf(id)
  if (name === null) return cluster.members.get(id) ?? null
  const value = cluster.records[name]
  return value === null ? null : encodeRecord(name, value)
}

/** Returns the members and the encoded records, in the order that snapshots and hashes use. */
export function encodeMembers({ members, records }: ClusterState): MemberAttributes[] {
  return [...members.values(), ...encodeRecords(records)].sort(byMemberId)
}

/** Reverses {@link encodeMembers}, for a cluster without alarms or a downgrade target. */
export function decodeMembers(encoded: readonly MemberAttributes[]): ClusterState {
  const members = encoded.filter(({ id }) => recordNameOf(id) === null)
  const records = encoded.filter(({ id }) => recordNameOf(id) !== null)
  const cluster = { ...EMPTY_CLUSTER, members: new Map(members.map((each) => [each.id, each])) }
  return records.reduce(publishMember, cluster)
}

export function byMemberId(a: MemberAttributes, b: MemberAttributes): number {
  return a.id < b.id ? -1 : 1
}

/** Raises or clears an alarm. `changed` is empty if the request was a no-op. */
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
 * Returns an error code if an active alarm blocks the command. The no-space alarm still allows
 * commands that free space.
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

/**
 * Whether the no-space alarm blocks the command. As in etcd, it blocks a transaction that has a put
 * in either branch.
 */
function needsSpace(command: KvCommand): boolean {
  if (command.type === 'txn') return puts(command)
  return command.type === 'put' || command.type === 'lease-grant'
}

function puts(operation: Operation): boolean {
  if (operation.type !== 'txn') return operation.type === 'put'
  const { success, failure } = operation.request
  return success.some(puts) || failure.some(puts)
}

/** Orders alarms deterministically, by member and then by type. */
export function byMember(a: Alarm, b: Alarm): number {
  if (a.memberId !== b.memberId) return a.memberId < b.memberId ? -1 : 1
  if (a.type === b.type) return 0
  return a.type < b.type ? -1 : 1
}
