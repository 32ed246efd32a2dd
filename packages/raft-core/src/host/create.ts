/** Creates a group, after asking every process what it knows about the name. */
import { RaftError } from '../errors.ts'
import { formatReplicaId, processOf } from '../groups/replica-id.ts'
import { bootstrapMembership, type Peer } from '../types.ts'
import type { HostedGroup } from './contract.ts'
import { mayExistElsewhere, nextGeneration, usesName } from './name-reuse.ts'
import { type Operation, runningGroup } from './operation.ts'
import { hasMembers, identityOf, type ReplicaState, type Survey } from './reports.ts'

export async function createGroup<Group extends HostedGroup>(
  operation: Operation<Group>,
  members: readonly Peer[],
): Promise<Group> {
  const { context, replicas, name } = operation
  await replicas.get(name)?.get()
  if (await bootstrap(operation, members)) {
    await replicas.get(name)?.get()
    const others = members.filter(({ id }) => id !== context.id)
    const reports = await Promise.all(others.map(({ id }) => replicas.exchange(name, id)))
    for (const report of reports) checkMembers(members, report?.replica, true)
  }
  const group = await runningGroup(operation)
  checkMembers(members, replicas.reportOn(name).replica, false)
  return group
}

/** Starts the first replica. Returns false if this process is a member of an existing group. */
async function bootstrap<Group extends HostedGroup>(
  { context, replicas, name }: Operation<Group>,
  members: readonly Peer[],
): Promise<boolean> {
  // The survey creates the replica if the group exists, and this process is a member. It also deletes a
  // replica whose deletion this process has missed.
  const survey = await replicas.survey(name)
  return await replicas.change(name, async (replica) => {
    const reports = new Map(survey).set(context.id, replicas.reportOn(name))
    const { isLive, state, record } = replica
    const exists = [...reports.values()].some((report) => hasMembers(report?.replica))
    if (isLive && (exists || state === null || record.identity?.cluster)) return false
    checkUnused(reports, 'MEMBERSHIP_CHANGE_REFUSED')
    const generation = isLive ? record.generation : nextGeneration(reports)
    const membership = bootstrapMembership(
      members.map(({ id, address }) => ({ id: formatReplicaId(id, generation), address })),
    )
    replicas.checkGenerations(membership.voters)
    const self = formatReplicaId(context.id, generation)
    const identity = identityOf(self, membership, { cluster: null, term: 0 })
    // A process without a host does not say whether it already runs the group.
    const predatesHost = members.some(({ id }) => replicas.isWithoutHost(id))
    await (isLive
      ? replica.stop()
      : replica.create({ generation, state: 'live', identity, predatesHost }, survey.values()))
    replica.start({ membership })
    return true
  })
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
  const conflict = `it already exists with the members ${existing.join(', ')}`
  throw isCreated
    ? new RaftError(
        'OUTCOME_UNKNOWN',
        `${conflict}, because of a concurrent call. Delete it, and create it only once`,
      )
    : new RaftError('MEMBERSHIP_CHANGE_REFUSED', `${conflict}; nothing was created`)
}

/** Throws unless the name is free. */
export function checkUnused(
  reports: Survey,
  code: 'MEMBERSHIP_CHANGE_REFUSED' | 'WRONG_STORAGE',
): void {
  for (const [process, report] of reports)
    if (usesName(report))
      throw new RaftError(code, `it already exists on ${process}; nothing was created`)
  if (mayExistElsewhere(reports))
    throw new RaftError(
      'UNAVAILABLE',
      'it may have moved to a process that does not respond; nothing was created. Retry later, or remove lost processes from peers',
    )
}
