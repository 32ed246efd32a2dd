/**
 * What hosts tell each other about a group, and what the receiver concludes. A replica is created, and
 * deleted, only because of such a report or a call of the application. Raft messages only prompt hosts
 * to exchange reports, so a delayed message can neither destroy a replica nor bring one back.
 */
import { formatReplicaId, parseReplicaId, processOf } from '../groups/replica-id.ts'
import { RECOVERY_TERM_STEP } from '../node/recover-cluster.ts'
import type { ClusterId, Membership, NodeId, Peer, Position, Term } from '../types.ts'

/** Distinguishes the groups that have had the same name. */
export interface Identity {
  /** Null until the replica knows that the cluster id is committed. */
  readonly cluster: ClusterId | null
  /** The current and the removed members. */
  readonly replicas: readonly NodeId[]
  readonly voters: readonly NodeId[]
  /** The term of the last log entry. */
  readonly term: Term
}

/** What a process remembers about a name, even after it has deleted its replica. */
export interface GroupRecord {
  /** The generation of the latest replica, or -1 if there was none. No earlier one can return. */
  readonly generation: number
  /** `importing` while a backup is restored. The data of such a replica is incomplete. */
  readonly state: 'live' | 'importing' | 'gone'
  /** The group of a live replica, for when it cannot start. Unknown until a host has run the replica. */
  readonly identity?: Identity | undefined
  /** True if the group was created without a host, so that its members may have no marks of each other. */
  readonly predatesHost?: boolean | undefined
  /** True until a majority has confirmed the latest deletion, which was requested on this process. */
  readonly isDeleting?: boolean | undefined
  /** The group from which the latest replica was removed, and which may still exist elsewhere. */
  readonly left?: Identity | undefined
  /** The latest groups of this name that were deleted. */
  readonly deleted: readonly Identity[]
}

/** The state of a replica's node. */
export interface ReplicaState {
  readonly identity: Identity
  /** Empty if the replica has not received its first entry. */
  readonly peers: readonly Peer[]
  /** Only the committed removals. */
  readonly removed: readonly NodeId[]
  /** True if the membership has never changed. */
  readonly isInitial: boolean
  readonly leader: NodeId | null
  readonly last: Position
}

export interface Report extends GroupRecord {
  /** Null unless the replica is running. */
  readonly replica: ReplicaState | null
}

/** The reports of the processes in `peers`. Null if a process has not replied. */
export type Survey = ReadonlyMap<NodeId, Report | null>

export function hasMembers(state: ReplicaState | null | undefined): state is ReplicaState {
  return (state?.peers.length ?? 0) > 0
}

/** A replica with at most the first entry has acknowledged nothing, so discarding it loses no write. */
export function isBlank(state: ReplicaState | null): boolean {
  return state !== null && state.last.index <= 1
}

export const NO_RECORD: GroupRecord = { generation: -1, state: 'gone', deleted: [] }
const MAX_DELETED = 8

/**
 * Whether what is known about `other` also concerns `own`. A recovery keeps the cluster id, but starts a
 * new group as far as its old members are concerned.
 */
export function isSameGroup(own: Identity, other: Identity): boolean {
  if (own.term - other.term >= RECOVERY_TERM_STEP / 2) return false
  // Without a cluster id, `own` is an early view, and a group's list of members only grows.
  if (own.cluster === null) return contains(other, own)
  return other.cluster === null
    ? contains(own, other) && contains(other, own)
    : own.cluster === other.cluster
}

function contains(a: Identity, b: Identity): boolean {
  return b.replicas.every((id) => a.replicas.includes(id))
}

export function identityOf(
  self: NodeId,
  { peers, removed, voters }: Membership,
  { cluster, term }: Pick<Identity, 'cluster' | 'term'>,
): Identity {
  const replicas = [...new Set([self, ...[...peers, ...removed].map(({ id }) => id)])]
  return { cluster, replicas, voters, term }
}

/** Returns the highest generation that `process` has among `ids`, or -1. */
export function generationAmong(ids: readonly NodeId[], process?: NodeId): number {
  const replicas = ids.map(parseReplicaId).filter((id) => (process ?? id.process) === id.process)
  return Math.max(-1, ...replicas.map(({ generation }) => generation))
}

export function withDeleted(record: GroupRecord, identity: Identity, process: NodeId): GroupRecord {
  const generation = Math.max(record.generation, generationAmong(identity.replicas, process))
  const others = record.deleted.filter((other) => !isSameGroup(other, identity))
  return { generation, state: 'gone', deleted: [...others, identity].slice(-MAX_DELETED) }
}

/**
 * A new replica inherits the deletions that its sources know. Otherwise, it could invite a process that
 * has missed one of them, without being able to tell it that its old replica is obsolete.
 */
export function mergeDeleted(
  record: GroupRecord,
  reports: Iterable<Report | null>,
): readonly Identity[] {
  const deleted = [...record.deleted]
  for (const identity of [...reports].flatMap((report) => report?.deleted ?? []))
    if (!deleted.some((known) => isSameGroup(identity, known))) deleted.push(identity)
  return deleted.slice(-MAX_DELETED)
}

/**
 * Whether the reported group may have existed at the same time as the `deleted` group. A group that was
 * created after the deletion normally inherits its record.
 */
export function mayDuplicate(report: Report, deleted: Identity | undefined): boolean {
  if (deleted === undefined) return false
  const mayHaveForgotten =
    report.deleted.length >= MAX_DELETED && report.generation > generationAmong(deleted.replicas)
  return !mayHaveForgotten && !report.deleted.some((known) => isSameGroup(deleted, known))
}

/** Returns the voters of a deleted group whose confirmation is missing, unless they are a minority. */
export function findUnconfirmed(group: Identity, reports: Survey): readonly NodeId[] | null {
  const missing = awaitedVoters(group, reports)
  return 2 * missing.length < group.voters.length ? null : missing
}

/** A process that is no longer in `peers` will not return, and is not awaited. */
export function awaitedVoters(group: Identity, reports: Survey): readonly NodeId[] {
  const hasDeleted = (report: Report | null | undefined): boolean =>
    report?.deleted.some((identity) => isSameGroup(group, identity)) ?? false
  const voters = group.voters.map(processOf)
  return voters.filter((process) => reports.has(process) && !hasDeleted(reports.get(process)))
}

interface OwnReplica {
  readonly record: GroupRecord
  /** Describes a live replica, if possible. */
  readonly identity: Identity | undefined
  readonly state: ReplicaState | null
}

/**
 * Returns the record with which `process` must replace its own, because its replica was removed or the
 * group was deleted. Returns null if there is nothing new.
 */
export function findEnd(
  process: NodeId,
  { record, identity: own, state }: OwnReplica,
  report: Report,
): GroupRecord | null {
  const { deleted, replica } = report
  const isLive = record.state !== 'gone'
  // A blank replica yields to a later generation, of which `create` may not have been able to learn.
  const isReplaceable = !isLive || isBlank(state)
  const known = isLive ? own : record.left
  // A member that has never started also records the deletion, so that it cannot be invited later.
  const deletion = deleted.find(
    (identity) =>
      (known !== undefined && isSameGroup(known, identity)) ||
      (isReplaceable && generationAmong(identity.replicas, process) > record.generation),
  )
  if (deletion !== undefined) return withDeleted(record, deletion, process)
  if (!isLive || replica === null) return null
  if (isReplaceable && findInvitation(process, record, report) > record.generation)
    return asRemoved(record)
  if (own !== undefined && !isSameGroup(own, replica.identity)) return null
  const isRemoved = replica.removed.includes(formatReplicaId(process, record.generation))
  return isRemoved ? asRemoved(record, replica.identity) : null
}

export function asRemoved({ generation, deleted }: GroupRecord, left?: Identity): GroupRecord {
  return { generation, state: 'gone', left, deleted }
}

/**
 * Returns the generation that `process` has in the sender's membership. Returns -1 if it has none, or if
 * the report must not create a replica.
 */
export function findInvitation(process: NodeId, record: GroupRecord, report: Report): number {
  const { replica, predatesHost } = report
  if (replica === null) return -1
  const { identity, peers, leader } = replica
  const generation = generationAmong(
    peers.map(({ id }) => id),
    process,
  )
  if (record.deleted.some((other) => isSameGroup(identity, other))) return -1
  const hasLeft = record.left !== undefined && isSameGroup(identity, record.left)
  if (hasLeft && generation <= record.generation) return -1
  // Without marks, this process may have voted before, and lost its directory. It must then not help
  // to elect a leader that lacks its entries.
  const mayHaveVoted = predatesHost === true && generation === 0 && identity.cluster !== null
  return mayHaveVoted && leader === null ? -1 : generation
}
