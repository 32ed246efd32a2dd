import type { GroupMember } from '../contracts/group-context.ts'
import type { PeerMonitor } from '../groups/peer-monitor.ts'
import { processOf } from '../groups/replica-id.ts'
import type { SharedBudgets } from '../node/shared-budget.ts'
import type { NodeId } from '../types.ts'
import type { HostContext } from './context.ts'
import type { HostedGroup, HostPeerStatus, StartedGroupHost } from './contract.ts'
import type { Replicas } from './replicas.ts'

/** Reads only a few fields per group, because a metrics endpoint may call it for thousands. */
export function statusOf<Group extends HostedGroup>(
  context: HostContext<Group>,
  replicas: Replicas<Group>,
  budgets: SharedBudgets,
): ReturnType<StartedGroupHost<Group>['status']> {
  const { links } = context.shared
  const isLost = (node: NodeId): boolean => links.get(processOf(node))?.monitor.isLost() ?? false
  const lacksMember = (member: GroupMember): boolean =>
    member.lacksFollower() || member.raft.membership.peers.some(({ id }) => isLost(id))
  const { size } = replicas.unloaded
  const counts = { groups: size, starting: 0, leading: 0, paused: 0, degraded: 0, unloaded: size }
  const leaderless: string[] = []
  const failed: { name: string; error: Error }[] = []
  const rebuilding: string[] = []
  for (const replica of replicas.values()) {
    const { name, isLive, isPaused, isStopped, failure, member, record } = replica
    if (record.isRolledBack || record.rebuild) rebuilding.push(name)
    if (failure !== null) failed.push({ name, error: failure })
    if (!isLive) continue
    counts.groups += 1
    if (isPaused) counts.paused += 1
    if (member !== null && lacksMember(member)) counts.degraded += 1
    if (replica.isUnloaded) counts.unloaded += 1
    else if (member === null) counts.starting += Number(failure === null && !isStopped)
    else if (member.raft.leader === null) leaderless.push(name)
    else if (member.raft.leader === member.raft.id) counts.leading += 1
  }
  const queuedBytes = {
    proposals: budgets.proposals.totalBytes,
    sending: links.budget.bytes,
    writing: budgets.entries.totalBytes,
  }
  const others = context.peers().filter(({ id }) => id !== context.id)
  const peers = others.map(({ id }) => ({ id, state: stateOf(links.get(id)?.monitor) }))
  const status = { ...counts, leaderless, failed, peers, queuedBytes }
  if (!context.allowRollback && rebuilding.length === 0) return status
  const awaitedPeers = context.allowRollback ? context.awaitedPeers() : []
  return { ...status, rollback: { awaitedPeers, groups: rebuilding } }
}

function stateOf(monitor: PeerMonitor | undefined): HostPeerStatus['state'] {
  if (monitor === undefined || monitor.isDown) return 'down'
  if (monitor.isLost()) return 'unresponsive'
  return monitor.kind === 'unknown' ? 'connecting' : 'up'
}
