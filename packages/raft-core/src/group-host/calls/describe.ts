import { processOf } from '../../shared-transport/replica-id.ts'
import type { GroupDescription, HostedGroup } from '../contract.ts'
import { identityOf } from '../rules/identity.ts'
import type { Operation } from './operation.ts'
import { checkAllReplied, findGroup, findLeader, latestView, type Poll } from '../rules/poll.ts'
import { membersOf, type View } from '../view.ts'

/** Finds a group and its leader's process. A replica that knows its leader needs no poll. */
export async function locateGroup<Group extends HostedGroup>(
  { context, replicas, name }: Operation<Group>,
  identity: string | undefined,
  { isPassive = false }: { readonly isPassive?: boolean } = {},
): Promise<{ readonly view: View; readonly leader: string | null } | undefined> {
  const locate = (poll: Poll): { view: View; leader: string | null } | undefined => {
    const group = findGroup(poll, context.id, identity)
    return group && { view: latestView(group, poll), leader: findLeader(group, poll) }
  }
  const local = locate(new Map([[context.id, replicas.reportOn(name)]]))
  if (local?.leader) return local
  const brief = locate(await replicas.poll(name, { isBrief: true, isPassive }))
  if (brief !== undefined) return brief
  const poll = await replicas.poll(name, { isPassive })
  const found = locate(poll)
  if (found === undefined) checkAllReplied(poll, 'UNAVAILABLE')
  return found
}

export async function describeGroup<Group extends HostedGroup>(
  operation: Operation<Group>,
): Promise<GroupDescription | undefined> {
  const found = await locateGroup(operation, undefined, { isPassive: true })
  if (found === undefined) return undefined
  const { view, leader } = found
  return {
    identity: identityOf(view),
    members: membersOf({ ...view, learners: [] }).map(processOf),
    learners: (view.learners ?? []).map(processOf),
    leader,
  }
}
