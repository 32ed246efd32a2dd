import type { SharedState } from '../groups/group-transport.ts'
import type { SharedBudgets } from '../node/shared-budget.ts'
import type { NodeId } from '../types.ts'
import type { GroupHostStatus, HostedGroup } from './contract.ts'
import type { Replica } from './replica.ts'

/**
 * Reads only a few fields per group, because a metrics endpoint may call it for thousands. `awaitedPeers`
 * is null without `allowRollback`.
 */
export function statusOf<Group extends HostedGroup>(
  replicas: Iterable<Replica<Group>>,
  { links }: SharedState,
  budgets: SharedBudgets,
  awaitedPeers: readonly NodeId[] | null,
): GroupHostStatus {
  const counts = { groups: 0, starting: 0, leading: 0, paused: 0 }
  const leaderless: string[] = []
  const failed: { name: string; error: Error }[] = []
  const rebuilding: string[] = []
  for (const { name, isLive, isPaused, isStopped, failure, member, record } of replicas) {
    if (record.isRolledBack || record.rebuild) rebuilding.push(name)
    if (failure !== null) failed.push({ name, error: failure })
    if (!isLive) continue
    counts.groups += 1
    if (isPaused) counts.paused += 1
    if (member === null) counts.starting += Number(failure === null && !isStopped)
    else if (member.raft.leader === null) leaderless.push(name)
    else if (member.raft.leader === member.raft.id) counts.leading += 1
  }
  const queuedBytes = {
    proposals: budgets.proposals.totalBytes,
    sending: links.budget.bytes,
    writing: budgets.entries.totalBytes,
  }
  const status = { ...counts, leaderless, failed, queuedBytes }
  if (awaitedPeers === null && rebuilding.length === 0) return status
  return { ...status, rollback: { awaitedPeers: awaitedPeers ?? [], groups: rebuilding } }
}
