/** Deletes a group: first on this process, and then on the others, through their reports. */
import { RaftError } from '../errors.ts'
import type { NodeId } from '../types.ts'
import type { HostedGroup } from './contract.ts'
import type { Operation } from './operation.ts'
import {
  asRemoved,
  awaitedVoters,
  findUnconfirmed,
  hasMembers,
  isSameGroup,
  mayDuplicate,
  type Survey,
  withDeleted,
} from './reports.ts'

export async function deleteGroup<Group extends HostedGroup>({
  context,
  replicas,
  name,
}: Operation<Group>): Promise<void> {
  await Promise.allSettled([replicas.get(name)?.get()])
  const before = await replicas.survey(name)
  const { target, isSeen } = await replicas.change(name, async (replica) => {
    const { record, isLive } = replica
    // The call may be a retry for this group, and must then not delete its duplicate.
    const deleted = isLive || record.left ? undefined : record.deleted.at(-1)
    const running = [...before.values()].flatMap((report) =>
      hasMembers(report?.replica) && !mayDuplicate(report, deleted)
        ? [report.replica.identity]
        : [],
    )
    // Another member may know more than a replica that has failed, or has just been created.
    const own = isLive ? replica.identity : undefined
    const same = running.filter((other) => own === undefined || isSameGroup(own, other))
    const seen = own?.cluster
      ? own
      : (same.find(({ cluster }) => cluster !== null) ?? same[0] ?? own)
    const group = seen ?? record.left
    if (group !== undefined)
      await replica.discard({ ...withDeleted(record, group, context.id), isDeleting: true })
    else if (isLive) await replica.discard(asRemoved(record))
    return { target: group ?? record.deleted.at(-1), isSeen: seen !== undefined }
  })
  const after = await replicas.announce(name)
  // The target may be an earlier group of this name, or one of two duplicates.
  const [survivor, itsReport] = [...after].find(([, report]) => hasMembers(report?.replica)) ?? []
  const missing = target === undefined ? null : findUnconfirmed(target, after)
  const outcome =
    missing === null
      ? `one group of this name ${isSeen ? 'was' : 'had already been'} deleted`
      : `it is deleted on this process, but ${missing.join(' and ')} did not confirm that. They delete it when this process reaches a host there`
  // After OUTCOME_UNKNOWN, callers may retry on a member of the duplicate that they want to keep.
  if (itsReport && (isSeen || mayDuplicate(itsReport, target)))
    throw new RaftError(
      'MEMBERSHIP_CHANGE_REFUSED',
      `${outcome}. Another group has the same name, and was not deleted. To delete it too, call delete on ${survivor}`,
    )
  if (missing !== null)
    throw new RaftError('OUTCOME_UNKNOWN', `${outcome}. Retry on this process to make sure`)
  if (survivor !== undefined)
    throw new RaftError(
      'OUTCOME_UNKNOWN',
      `${survivor} runs another group of this name, which was not deleted. A retry would delete that group too`,
    )
  if (!isSeen) checkNoReplica(after, target === undefined ? [] : awaitedVoters(target, after))
}

/**
 * No process runs the group, but one may have a replica that has failed, or may not have responded. A retry
 * must succeed without `excused`, the minority that has missed the deletion.
 */
function checkNoReplica(reports: Survey, excused: readonly NodeId[]): void {
  for (const [process, report] of reports) {
    if (report?.state === 'live')
      throw new RaftError(
        'UNAVAILABLE',
        `it was not deleted, because no replica is running: call delete on ${process}`,
      )
    if (report === null && !excused.includes(process))
      throw new RaftError(
        'UNAVAILABLE',
        `it may exist on ${process}, which does not respond. Retry later, or remove lost processes from peers`,
      )
  }
}
