/**
 * What hosts tell each other about a group, and what the receiver concludes. A replica is created, and
 * deleted, only because of such a report or a call of the application. Raft messages only prompt hosts
 * to exchange reports, so a delayed message can neither destroy a replica nor bring one back.
 */
import { formatReplicaId, parseReplicaId } from '../groups/replica-id.ts'
import type { ClusterId, Membership, NodeId, Peer, Position } from '../types.ts'

/** Distinguishes the groups that have had the same name. */
export interface Identity {
  /** Null until the replica knows that the cluster id is committed. */
  readonly cluster: ClusterId | null
  /** The current and the removed members. */
  readonly replicas: readonly NodeId[]
  readonly voters: readonly NodeId[]
}

/** What a process remembers about a name, even after it has deleted its replica. */
export interface GroupRecord {
  /** The generation of the latest replica, or -1 if there was none. No earlier one can return. */
  readonly generation: number
  /** `importing` while a backup is restored. The data of such a replica is incomplete. */
  readonly state: 'live' | 'importing' | 'gone'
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

export const NO_RECORD: GroupRecord = { generation: -1, state: 'gone', deleted: [] }
const MAX_DELETED = 8

/** A replica's list of members only grows, so of two views of one group, one contains the other. */
export function isSameGroup(a: Identity, b: Identity): boolean {
  if (a.cluster !== null && b.cluster !== null) return a.cluster === b.cluster
  return contains(a, b) || contains(b, a)
}

function contains(a: Identity, b: Identity): boolean {
  return b.replicas.every((id) => a.replicas.includes(id))
}

export function identityOf(
  self: NodeId,
  cluster: ClusterId | null,
  membership?: Membership,
): Identity {
  const { peers = [], removed = [], voters = [] } = membership ?? {}
  const replicas = [...new Set([self, ...[...peers, ...removed].map(({ id }) => id)])]
  return { cluster, replicas, voters }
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
 * Returns the record with which `process` must replace its own, because its replica was removed or the
 * group was deleted. `own` describes that replica. Returns null if the report shows nothing new.
 */
export function findEnd(
  process: NodeId,
  { record, own }: { readonly record: GroupRecord; readonly own: Identity },
  { deleted, replica }: Report,
): GroupRecord | null {
  const isLive = record.state !== 'gone'
  const known = isLive ? own : record.left
  // A member that has never started also records the deletion, so that it cannot be invited later.
  const deletion = deleted.find(
    (identity) =>
      (known !== undefined && isSameGroup(known, identity)) ||
      (!isLive && generationAmong(identity.replicas, process) > record.generation),
  )
  if (deletion !== undefined) return withDeleted(record, deletion, process)
  if (!isLive || replica === null || !isSameGroup(own, replica.identity)) return null
  const isRemoved = replica.removed.includes(formatReplicaId(process, record.generation))
  return isRemoved ? { ...record, state: 'gone', left: replica.identity } : null
}

/** Returns the generation of a new replica that `process` has in the sender's membership, or null. */
export function findInvitation(
  process: NodeId,
  record: GroupRecord,
  report: Report,
): number | null {
  const { replica } = report
  if (record.state !== 'gone' || replica === null) return null
  if (record.deleted.some((identity) => isSameGroup(identity, replica.identity))) return null
  const generation = generationAmong(
    replica.peers.map(({ id }) => id),
    process,
  )
  return generation > record.generation ? generation : null
}
