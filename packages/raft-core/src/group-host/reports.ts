/**
 * What hosts tell each other about a group, and what the receiver concludes. A replica is created, and
 * deleted, only because of such a report or a call of the application. Raft messages only prompt hosts
 * to exchange reports, so a delayed message can neither destroy a replica nor bring one back.
 */
import { formatReplicaId } from '../shared-transport/replica-id.ts'
import type { NodeId, Peer, Position, Term } from '../types.ts'
import { isSameGroup, isSuperseded } from './identity.ts'
import { asDeleted, asRemoved, type GroupRecord, isDeletedIn, withTombstone } from './records.ts'
import { generationAmong, isAhead, membersOf, type View } from './view.ts'

/** The state of a replica's node. */
export interface ReplicaState {
  readonly identity: View
  /** Empty if the replica has not received its first entry. */
  readonly peers: readonly Peer[]
  /** Only the committed removals. */
  readonly removed: readonly NodeId[]
  /** True if the membership has never changed. */
  readonly isInitial: boolean
  readonly leader: NodeId | null
  readonly last: Position
  /** The term of the last committed entry. */
  readonly commitTerm?: Term | undefined
}

export interface Report extends GroupRecord {
  /** Null unless the replica is running. */
  readonly replica: ReplicaState | null
  /** Set if the replica has failed or is rolled back. `identity` then describes a readable log. */
  readonly log?: 'readable' | 'corrupt' | undefined
  /** The calls in progress on that process that would start a group. */
  readonly claims?: readonly string[] | undefined
  /** True if the sender does not need an unloaded replica to be loaded, unless their members differ. */
  readonly isPassive?: boolean | undefined
}

export function hasMembers(state: ReplicaState | null | undefined): state is ReplicaState {
  return (state?.peers.length ?? 0) > 0
}

/** A replica with at most the first entry has acknowledged nothing, so discarding it loses no write. */
export function isBlank(state: ReplicaState | null): boolean {
  return state !== null && state.last.index <= 1
}

/** Whether the reported replica is starting, or is running without a leader. */
export function isElecting({ state, isRolledBack, log, replica }: Report): boolean {
  return state === 'live' && isRolledBack !== true && log === undefined && !replica?.leader
}

/** Returns the group of the reported replica, whether or not it is running. */
export function liveView(report: Report | null | undefined): View | undefined {
  if (report?.state !== 'live') return undefined
  const { replica, identity } = report
  // Release 0.8 sends the index only here.
  return replica === null ? identity : { index: replica.last.index, ...replica.identity }
}

export function allViews(report: Report | null): readonly View[] {
  return [liveView(report), report?.left, ...(report?.deleted ?? [])].flatMap((view) => view ?? [])
}

/** Whether the reporting process can never run a replica of this generation again. */
export function hasEnded(report: Report | null | undefined, generation: number): boolean {
  if (!report) return false
  return report.state === 'gone' ? report.generation >= generation : report.generation > generation
}

/**
 * Returns the record with which `process` must replace its own after it has received `report`, or null if
 * there is nothing new. `own` is its own report. The replica ends if the result's state is `gone`.
 */
export function findNews(
  process: NodeId,
  record: GroupRecord,
  own: Report,
  report: Report,
): GroupRecord | null {
  const view = liveView(own)
  const isLive = record.state !== 'gone'
  // A blank replica yields to a later generation, of which `create` may not have been able to learn.
  const isReplaceable = !isLive || isBlank(own.replica)
  for (const tombstone of report.deleted) {
    const known = [view, record.left].find((each) => each && isSameGroup(each, tombstone))
    // The tombstone keeps the later view, from which the sender learns of a membership change.
    const latest = known && isAhead(known, tombstone) ? { ...tombstone, ...known } : tombstone
    const named = generationAmong(tombstone.replicas, process)
    // A member that has never started also records the deletion, so that it cannot be added later.
    if (
      (view && view === known) ||
      (!isLive && known) ||
      (isReplaceable && named > record.generation)
    )
      return asDeleted(record, latest, process)
    const isAwaited = tombstone.isPending === true && named >= 0 && !isDeletedIn(record, tombstone)
    if (known || isAwaited) return withTombstone(record, latest)
  }
  if (!isLive) return null
  const successor = view && successorsIn(report, record).find((other) => isSuperseded(view, other))
  if (successor) return asRemoved(record, isDeletedIn(report, successor) ? undefined : successor)
  if (isReplaceable && findInvitation(process, record, report) > record.generation)
    return asRemoved(record)
  const { replica } = report
  if (replica === null || (view !== undefined && !isSameGroup(view, replica.identity))) return null
  const self = formatReplicaId(process, record.generation)
  // A committed entry of a later term shows that the entry which added this replica was overwritten.
  const addedTerm = Math.max(view?.term ?? Infinity, record.joinedTerm ?? 0)
  const isOrphan =
    !replica.identity.replicas.includes(self) && (replica.commitTerm ?? 0) > addedTerm
  // A rebuild can recover a removed replica. A member that is catching up still has the earlier removal.
  const isMemberAgain =
    view !== undefined &&
    membersOf(view).includes(self) &&
    isAhead(view, { ...replica.identity, ...replica.last })
  if (isOrphan || (replica.removed.includes(self) && !isMemberAgain))
    return asRemoved(record, replica.identity)
  return view === undefined ? null : findDetails(record, view, replica.identity)
}

/**
 * After a rollback, no copy may have the data of a recovered group, or its state may be unusable. An old
 * copy therefore yields only once that group has a leader, or was deleted.
 */
function successorsIn(report: Report, { isRolledBack }: GroupRecord): readonly View[] {
  if (isRolledBack !== true) return allViews(report)
  const { replica, deleted } = report
  return replica === null || replica.leader === null ? deleted : [replica.identity, ...deleted]
}

/** Completes a view from another replica of the same group. Release 0.8 does not store the `id`. */
function findDetails(record: GroupRecord, own: View, other: View): GroupRecord | null {
  if (other.cluster === null) return null
  const learnsId = own.id === undefined && other.id !== undefined && isSameGroup(other, own)
  if (own.cluster !== null && !learnsId) return null
  const { id, ancestors } = learnsId ? other : own
  return { ...record, identity: { ...own, id, ancestors, cluster: other.cluster } }
}

/** Returns the members that the reported replica knows. */
export function reportedPeers({ replica, founders = [], isRolledBack }: Report): readonly Peer[] {
  return isRolledBack === true ? [] : (replica?.peers ?? founders)
}

/**
 * Returns the generation that `process` has in the sender's membership. Returns -1 if it has none, or if
 * the report must not create a replica.
 */
export function findInvitation(process: NodeId, record: GroupRecord, report: Report): number {
  const view = liveView(report)
  if (view === undefined || isDeletedIn(record, view)) return -1
  const generation = generationAmong(
    reportedPeers(report).map(({ id }) => id),
    process,
  )
  const { left } = record
  if (
    left &&
    (isSuperseded(view, left) || (isSameGroup(view, left) && generation <= record.generation))
  )
    return -1
  // Without marks, this process may have voted before, and lost its directory. It must then not help
  // to elect a leader that lacks its entries.
  const mayHaveVoted = report.predatesHost === true && generation === 0 && view.cluster !== null
  return mayHaveVoted && (report.replica?.leader ?? null) === null ? -1 : generation
}
