/** Creates and deletes groups. Both first ask every process what it knows about the name. */
import { RaftError } from '../errors.ts'
import { formatReplicaId, processOf } from '../groups/replica-id.ts'
import { bootstrapMembership, type NodeId, type Peer } from '../types.ts'
import type { HostContext } from './context.ts'
import type { HostedGroup } from './contract.ts'
import type { Replicas } from './replicas.ts'
import {
  generationAmong,
  type Identity,
  isSameGroup,
  type ReplicaState,
  type Report,
  withDeleted,
} from './reports.ts'

export interface Operation<Group extends HostedGroup> {
  readonly context: HostContext<Group>
  readonly replicas: Replicas<Group>
  readonly name: string
}

export type Survey = ReadonlyMap<NodeId, Report | null>

export async function createGroup<Group extends HostedGroup>(
  operation: Operation<Group>,
  members: readonly Peer[],
): Promise<Group> {
  const { context, replicas, name } = operation
  await replicas.get(name)?.get()
  if (!hasMembers(replicas.reportOn(name).replica)) {
    const survey = await replicas.survey(name)
    const isNew = await replicas.change(name, async (replica) => {
      // The survey creates the replica if the group exists, and this process is a member.
      if (replica.isLive && (replica.state === null || hasMembers(replica.state))) return false
      const reports = new Map(survey).set(context.id, replica.report)
      if (replica.isLive && [...survey.values()].some((report) => hasMembers(report?.replica)))
        return false
      checkUnused(reports, 'MEMBERSHIP_CHANGE_REFUSED')
      const generation = replica.isLive ? replica.record.generation : nextGeneration(reports)
      const peers = members.map(({ id, address }) => ({
        id: formatReplicaId(id, generation),
        address,
      }))
      await (replica.isLive ? replica.stop() : replica.create(generation, 'live'))
      void replica.start({ membership: bootstrapMembership(peers) })
      return true
    })
    await replicas.get(name)?.get()
    const others = members.filter(({ id }) => isNew && id !== context.id)
    const reports = await Promise.all(others.map(({ id }) => replicas.exchange(name, id)))
    for (const report of reports) checkMembers(members, report?.replica, isNew)
  }
  const group = await runningGroup(operation)
  checkMembers(members, replicas.reportOn(name).replica, false)
  return group
}

/** Rejects with `UNAVAILABLE` if this process has no running replica. */
export async function runningGroup<Group extends HostedGroup>({
  replicas,
  name,
}: Operation<Group>): Promise<Group> {
  const group = await replicas.get(name)?.get()
  if (group !== undefined) return group
  throw new RaftError('UNAVAILABLE', 'this process has no replica of it')
}

function hasMembers(state: ReplicaState | null | undefined): state is ReplicaState {
  return (state?.peers.length ?? 0) > 0
}

/** After a membership change, the initial members may be unknown, so any `members` are accepted. */
function checkMembers(
  members: readonly Peer[],
  state: ReplicaState | null | undefined,
  isCreated: boolean,
): void {
  if (!hasMembers(state) || !state.isInitial) return
  const existing = state.peers.map(({ id }) => processOf(id))
  if (existing.length === members.length && members.every(({ id }) => existing.includes(id))) return
  const conflict = `it also exists with the members ${existing.join(', ')}`
  throw isCreated
    ? new RaftError(
        'OUTCOME_UNKNOWN',
        `${conflict}, because of a concurrent call. Delete it, and create it only once`,
      )
    : new RaftError('MEMBERSHIP_CHANGE_REFUSED', `${conflict}; nothing was created`)
}

/** Throws unless the name is free. A replica that has never received a membership does not count. */
export function checkUnused(
  reports: Survey,
  code: 'MEMBERSHIP_CHANGE_REFUSED' | 'WRONG_STORAGE',
): void {
  const replies = [...reports.values()].filter((report) => report !== null)
  for (const [process, report] of reports)
    if (report !== null && report.state !== 'gone' && report.replica?.peers.length !== 0)
      throw new RaftError(code, `it already exists on ${process}; nothing was created`)
  const deleted = replies.flatMap((report) => report.deleted)
  const mayExist = replies.some(
    ({ left }) => left && !deleted.some((gone) => isSameGroup(left, gone)),
  )
  if (mayExist && replies.length < reports.size)
    throw new RaftError(
      'UNAVAILABLE',
      'it may have moved to a process that does not respond; nothing was created. Retry later, or remove lost processes from peers',
    )
}

/**
 * Returns a generation that no known replica of this name has had, even on an unreachable process. Two
 * concurrent calls normally see the same reports, and therefore choose the same members.
 */
export function nextGeneration(reports: Survey): number {
  const generations = [...reports.values()].flatMap((report) => {
    if (report === null) return []
    const { generation, state, deleted, left } = report
    const earlier = [...deleted, ...(left ? [left] : [])].flatMap((identity) => identity.replicas)
    return [state === 'gone' ? generation + 1 : generation, generationAmong(earlier) + 1]
  })
  return Math.max(0, ...generations)
}

export async function deleteGroup<Group extends HostedGroup>({
  context,
  replicas,
  name,
}: Operation<Group>): Promise<void> {
  await Promise.allSettled([replicas.get(name)?.get()])
  const before = await replicas.survey(name)
  const { target, isSeen } = await replicas.change(name, async (replica) => {
    const running = [...before.values()].flatMap((report) =>
      hasMembers(report?.replica) ? [report.replica.identity] : [],
    )
    const own = replica.isLive ? replica.identity : undefined
    // A replica that has failed, or has no membership yet, knows less than the other members.
    const identity = own?.voters.length
      ? own
      : (running.find((other) => own === undefined || isSameGroup(own, other)) ??
        own ??
        replica.record.left)
    if (identity !== undefined)
      await replica.discard(withDeleted(replica.record, identity, context.id))
    const isSeen = own !== undefined || running.length > 0
    return { target: identity ?? replica.record.deleted.at(-1), isSeen }
  })
  if (target === undefined) return checkNoReplica(before, [])
  const after = new Map(await replicas.survey(name)).set(context.id, replicas.reportOn(name))
  const missing = target.voters
    .map(processOf)
    .filter((process) => !hasDeleted(after.get(process), target))
  // A process that is no longer in `peers` will not return.
  const awaited = missing.filter((process) => after.has(process))
  if (2 * awaited.length >= Math.max(1, target.voters.length))
    throw new RaftError(
      'OUTCOME_UNKNOWN',
      `it is deleted on this process, but ${missing.join(' and ')} did not confirm that. They delete it when a host there reaches this process. Retry to make sure`,
    )
  // The target may be an earlier group of this name.
  const [survivor] = [...after].find(([, report]) => hasMembers(report?.replica)) ?? []
  if (survivor !== undefined)
    throw new RaftError(
      'OUTCOME_UNKNOWN',
      `${survivor} runs another group of this name. Retry to delete that group too`,
    )
  if (!isSeen) checkNoReplica(after, awaited)
}

function hasDeleted(report: Report | null | undefined, group: Identity): boolean {
  return report?.deleted.some((identity) => isSameGroup(identity, group)) ?? false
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
