/** Deletes a group: first on this process, and then on the others, through their reports. */
import { RaftError } from '../../errors.ts'
import type { NodeId } from '../../types.ts'
import { inGroup } from '../../warnings/warnings.ts'
import type { HostedGroup } from '../contract.ts'
import { afterEffect } from '../rules/effects.ts'
import { hasIdentity, identityOf, isSameGroup, isSuperseded } from '../rules/identity.ts'
import { mayExistElsewhere } from '../rules/name-reuse.ts'
import {
  checkAllReplied,
  describeView,
  findGroup,
  findMissingVoters,
  findUnconfirmed,
  latestView,
  type Poll,
  silenceError,
  silentIn,
} from '../rules/poll.ts'
import {
  asDeleted,
  asRemoved,
  isDeletedIn,
  MAX_TOMBSTONES,
  withTombstone,
} from '../rules/records.ts'
import { allViews, liveView, type Report } from '../rules/reports.ts'
import { generationAmong, type View } from '../view.ts'
import type { Operation } from './operation.ts'

export async function deleteGroup<Group extends HostedGroup>(
  operation: Operation<Group>,
  identity: string | undefined,
): Promise<void> {
  const { context, replicas, name } = operation
  // A replica of release 0.7 knows its group only once it has started.
  if (replicas.get(name)?.view === undefined) await Promise.allSettled([replicas.get(name)?.get()])
  // A process that has been silent for a while gets its full time only if the call depends on it.
  const group = await deleteLocally(operation, identity, true).catch((error: unknown) => {
    if (error instanceof RaftError && error.code === 'UNAVAILABLE')
      return deleteLocally(operation, identity, false)
    throw error
  })
  if (group === undefined) return
  let poll = await replicas.announce(name, { isBrief: true })
  if (findUnconfirmed(group, poll) !== null) poll = await replicas.announce(name)
  const missing = findUnconfirmed(group, poll)
  if (missing !== null)
    throw new RaftError(
      'OUTCOME_UNKNOWN',
      `it is deleted on this process, but ${missing.join(' and ')} did not confirm that. They delete it when this process reaches them`,
    )
  const views = [...poll.values()].flatMap((report) => liveView(report) ?? [])
  const successor = views.find((view) => isSuperseded(group, view))
  if (successor !== undefined && identity === undefined)
    return await afterEffect(
      'it was recovered during its deletion',
      deleteGroup(operation, identityOf(successor)),
    )
  const other = views.find((view) => !isSameGroup(view, group))
  if (other !== undefined)
    context.warn(
      inGroup(name, `another group of this name was not deleted: ${describeView(other)}`),
      'GROUP_CONFLICT',
    )
}

/** Stores the tombstone, unless the call must have no effect. Returns undefined if there is no group. */
async function deleteLocally<Group extends HostedGroup>(
  { context, replicas, name, signal }: Operation<Group>,
  identity: string | undefined,
  isBrief: boolean,
): Promise<View | undefined> {
  const others = await replicas.poll(name, { isBrief })
  return await replicas.change(name, async (replica) => {
    signal.throwIfAborted()
    await replica.readLog()
    const poll = new Map(others).set(context.id, replicas.reportOn(name))
    // A replica of release 0.7 whose log is unreadable or empty belongs to no known group.
    const isUnknown = replica.isLive && replica.view === undefined && identity === undefined
    if (isUnknown) poll.set(context.id, { ...asRemoved(replica.record), replica: null })
    // A retry does not wait for a process that has been unresponsive since before the deletion.
    const isRetry =
      !mayExistElsewhere(poll) &&
      silentIn(poll).every((process) => replicas.isSilentSinceDeletion(name, process))
    const retried = isRetry ? replica.record.deleted.at(-1) : undefined
    const target = findTarget(poll, context.id, identity, retried)
    if (target === undefined) {
      if (isUnknown) await replica.discard(asRemoved(replica.record))
      return undefined
    }
    const missing = findMissingVoters(target, poll, () => true)
    const isDeleted = [...poll.values()].some((report) => report && isDeletedIn(report, target))
    if (missing !== null && !isDeleted) throw silenceError('UNAVAILABLE', missing)
    const isOwn = replica.isLive && replica.view !== undefined && isSameGroup(replica.view, target)
    if (isOwn)
      poll.set(context.id, await replica.stopForDeletion().then(() => replicas.reportOn(name)))
    const tombstone = { ...latestView(target, poll), isPending: true }
    if (replica.isLive && !isOwn && !isUnknown)
      await replica.save(withTombstone(replica.record, tombstone))
    else await replica.discard(asDeleted(replica.record, tombstone, context.id))
    return tombstone
  })
}

function findTarget(
  poll: Poll,
  self: NodeId,
  identity: string | undefined,
  retried: View | undefined,
): View | undefined {
  const live = findGroup(poll, self, identity)
  if (live !== undefined) {
    if (identity === undefined) checkNoConflictingGroup(poll, self, live)
    return live
  }
  if (identity !== undefined) {
    const known = [...poll.values()].flatMap(allViews).find((view) => hasIdentity(view, identity))
    if (known !== undefined && silentIn(poll).length > 0) return known
  }
  const isUsed = [...poll.values()].some((report) => report && report.state !== 'gone')
  if (identity === undefined && retried && !isUsed && silentIn(poll).length > 0) return retried
  checkAllReplied(poll, 'UNAVAILABLE')
  const [busy] = [...poll].find(([, report]) => report?.state !== 'gone' && !liveView(report)) ?? []
  if (busy === undefined || identity !== undefined) return undefined
  throw new RaftError(
    'UNAVAILABLE',
    `nothing was changed, because ${busy} is restoring it or cannot read it. Retry later, or call delete there`,
  )
}

/**
 * The call may be a retry for the group that this process deleted last. It must then not delete
 * another group that had the same name at the same time.
 */
function checkNoConflictingGroup(poll: Poll, self: NodeId, group: View): void {
  const own = poll.get(self)
  const deleted = own?.state === 'live' || own?.left ? undefined : own?.deleted.at(-1)
  if (deleted === undefined || isSameGroup(group, deleted)) return
  const reports = [...poll.values()].flatMap((report) => (report && liveView(report) ? report : []))
  if (reports.some((report) => followsDeletion(report, deleted))) return
  throw new RaftError(
    'MEMBERSHIP_CHANGE_REFUSED',
    `nothing was changed, because one group of this name is already deleted, and ${describeView(group)} may have existed at the same time. To delete it too, pass its identity`,
  )
}

/** A group that was created after a deletion normally inherits the tombstone. */
function followsDeletion(report: Report, deleted: View): boolean {
  const mayHaveForgotten =
    report.deleted.length >= MAX_TOMBSTONES && report.generation > generationAmong(deleted.replicas)
  return mayHaveForgotten || isDeletedIn(report, deleted)
}
