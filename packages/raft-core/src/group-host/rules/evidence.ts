/**
 * What a host concludes from another host's report. A replica is created, and deleted, only because of
 * such a report or a call of the application. Raft messages only prompt hosts to exchange reports, so a
 * delayed message can neither destroy a replica nor bring one back.
 */
import { formatReplicaId } from '../../shared-transport/replica-id.ts'
import type { NodeId } from '../../types.ts'
import { isSameGroup, isSuperseded } from './identity.ts'
import {
  asDeleted,
  asRemoved,
  type GroupRecord,
  isDeletedIn,
  type Tombstone,
  withTombstone,
} from './records.ts'
import {
  allViews,
  hasNoWrites,
  isElecting,
  liveView,
  type ReplicaState,
  type Report,
  reportedPeers,
} from './reports.ts'
import { generationAmong, isAhead, membersOf, type View } from '../view.ts'

/** The process that has received a report. */
interface Receiver {
  readonly process: NodeId
  readonly record: GroupRecord
  /** The node id of its latest replica. */
  readonly id: NodeId
  /** Undefined unless it has a replica, and knows that replica's group. */
  readonly view: View | undefined
  /** True if it has no replica, or one that has acknowledged nothing. */
  readonly hasNothingToLose: boolean
}

/**
 * Returns the record with which `process` must replace its own after it has received `report`, or null if
 * the report proves nothing new. `own` is its own report. The replica ends if the result's state is `gone`.
 */
export function applyEvidence(
  process: NodeId,
  record: GroupRecord,
  own: Report,
  report: Report,
): GroupRecord | null {
  const receiver = {
    process,
    record,
    id: formatReplicaId(process, Math.max(0, record.generation)),
    view: liveView(own),
    hasNothingToLose: record.state === 'gone' || hasNoWrites(own.replica),
  }
  for (const tombstone of report.deleted) {
    const changed = afterDeletion(receiver, tombstone) ?? afterOtherDeletion(receiver, tombstone)
    if (changed !== null) return changed
  }
  if (record.state === 'gone') return null
  return (
    afterRecovery(receiver, report) ??
    afterLaterCreation(receiver, report) ??
    afterRemoval(receiver, report) ??
    afterOverwrittenAddition(receiver, report) ??
    afterFirstCommit(receiver, report)
  )
}

/** The receiver's group was deleted. */
function afterDeletion(receiver: Receiver, tombstone: Tombstone): GroupRecord | null {
  const { process, record, view, hasNothingToLose } = receiver
  const group = record.state === 'gone' ? record.left : view
  const isOwn = group !== undefined && isSameGroup(group, tombstone)
  // A member that has never started also records the deletion, so that it cannot be added later.
  const hasMissedCreation =
    hasNothingToLose && generationAmong(tombstone.replicas, process) > record.generation
  if (!isOwn && !hasMissedCreation) return null
  return asDeleted(record, withLatestView(receiver, tombstone), process)
}

/** Another group of this name was deleted, and the receiver has left it, or must confirm the deletion. */
function afterOtherDeletion(receiver: Receiver, tombstone: Tombstone): GroupRecord | null {
  const { process, record } = receiver
  const hasLeft = record.left !== undefined && isSameGroup(record.left, tombstone)
  const isListed = generationAmong(tombstone.replicas, process) >= 0
  const mustConfirm = tombstone.isPending === true && isListed && !isDeletedIn(record, tombstone)
  return hasLeft || mustConfirm ? withTombstone(record, withLatestView(receiver, tombstone)) : null
}

/** The group was recovered without the receiver. */
function afterRecovery({ record, view }: Receiver, report: Report): GroupRecord | null {
  const candidates = record.isRolledBack === true ? ledOrDeletedViews(report) : allViews(report)
  const successor = view && candidates.find((other) => isSuperseded(view, other))
  if (successor === undefined) return null
  return asRemoved(record, isDeletedIn(report, successor) ? undefined : successor)
}

/** A group needs a later generation, of which the receiver's `create` may not have been able to learn. */
function afterLaterCreation(receiver: Receiver, report: Report): GroupRecord | null {
  const { process, record, hasNothingToLose } = receiver
  const isLater = listedGeneration(process, record, report) > record.generation
  return isLater && hasNothingToLose ? asRemoved(record) : null
}

/** The group has committed the removal of the receiver's node id. */
function afterRemoval({ id, record, view }: Receiver, report: Report): GroupRecord | null {
  const sender = runningMember(view, report)
  if (sender === null || !sender.removed.includes(id)) return null
  // A rebuild can recover a removed replica. A member that is catching up still has the earlier removal.
  const isMemberAgain =
    view !== undefined &&
    membersOf(view).includes(id) &&
    isAhead(view, { ...sender.identity, ...sender.last })
  return isMemberAgain ? null : asRemoved(record, sender.identity)
}

/** Whether the sender has stored the removal of `id` from the group `own`, but is not running yet. */
export function isLoadingRemoval(report: Report | null, own: View, id: NodeId): boolean {
  const view = liveView(report)
  if (view === undefined || report?.replica !== null || !isElecting(report)) return false
  return isSameGroup(own, view) && view.replicas.includes(id) && !membersOf(view).includes(id)
}

/** A log that has never listed the receiver has committed an entry of a later term than its addition. */
function afterOverwrittenAddition(
  { id, record, view }: Receiver,
  report: Report,
): GroupRecord | null {
  const sender = runningMember(view, report)
  if (sender === null || view === undefined || sender.identity.replicas.includes(id)) return null
  const addedTerm = Math.max(view.term, record.joinedTerm ?? 0)
  return (sender.commitTerm ?? 0) > addedTerm ? asRemoved(record, sender.identity) : null
}

/** The group has committed its cluster id. The receiver stores it, and an identity that it lacks. */
function afterFirstCommit({ record, view }: Receiver, report: Report): GroupRecord | null {
  const other = runningMember(view, report)?.identity
  if (record.state !== 'live' || view === undefined) return null
  if (other === undefined || other.cluster === null) return null
  const learnsId = view.id === undefined && other.id !== undefined && isSameGroup(other, view)
  if (view.cluster !== null && !learnsId) return null
  const { id, ancestors } = learnsId ? other : view
  return { ...record, identity: { ...view, id, ancestors, cluster: other.cluster } }
}

/**
 * Returns the generation that `process` has in the sender's membership. Returns -1 if it has none, or if
 * the report must not create a replica.
 */
export function listedGeneration(process: NodeId, record: GroupRecord, report: Report): number {
  const view = liveView(report)
  if (view === undefined || isDeletedIn(record, view)) return -1
  const members = reportedPeers(report).map(({ id }) => id)
  const generation = generationAmong(members, process)
  const { left } = record
  if (left && isSuperseded(view, left)) return -1
  if (left && generation <= record.generation && mayPredateRemoval(view, left)) return -1
  // Before it had a host, the receiver may have voted, and then lost its directory unnoticed. It must
  // not help to elect a leader that lacks its entries.
  const mayHaveVoted = report.predatesHost === true && generation === 0 && view.cluster !== null
  return mayHaveVoted && !report.replica?.leader ? -1 : generation
}

/**
 * Whether `view` may be an earlier state of the group that the receiver has left. A recovered group
 * keeps its ancestor's log, so a replica that is catching up passes through the old memberships.
 */
function mayPredateRemoval(view: View, left: View): boolean {
  return isSameGroup(view, left) || (isSuperseded(left, view) && !isAhead(view, left))
}

/** Returns the sender's running replica, unless it belongs to another group than `own`. */
function runningMember(own: View | undefined, { replica }: Report): ReplicaState | null {
  return replica && (own === undefined || isSameGroup(own, replica.identity)) ? replica : null
}

/** A tombstone keeps the later view, from which the sender learns of a membership change. */
function withLatestView({ view, record }: Receiver, tombstone: Tombstone): Tombstone {
  const known = [view, record.left].find((each) => each && isSameGroup(each, tombstone))
  return known && isAhead(known, tombstone) ? { ...tombstone, ...known } : tombstone
}

/**
 * After a rollback, no copy may have the data of a recovered group, or its state may be unusable. An old
 * copy therefore yields only once that group has a leader, or was deleted.
 */
function ledOrDeletedViews({ replica, deleted }: Report): readonly View[] {
  return replica === null || replica.leader === null ? deleted : [replica.identity, ...deleted]
}
