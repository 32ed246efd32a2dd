import type { PeerMonitor } from '../../shared-transport/peer-monitor.ts'
import { processOf } from '../../shared-transport/replica-id.ts'
import type { NodeId } from '../../types.ts'
import type { HostedGroup, HostPeerStatus, StartedGroupHost } from '../contract.ts'
import type { Host } from '../host.ts'

/** Loading and unloading are routine, so a replica has this long to start and elect a leader, or to close, before it is reported. */
const LOAD_MS = 2_000

/** Reads only a few fields per group, because a metrics endpoint may call it for thousands. */
export function statusOf<Group extends HostedGroup>(
  host: Host<Group>,
): ReturnType<StartedGroupHost<Group>['status']> {
  const { replicas, positions, unloading, budgets } = host
  const { links, environment } = host.shared
  const lost = new Map<NodeId, boolean>()
  const isLost = (node: NodeId): boolean => {
    if (!lost.has(node)) {
      const process = processOf(node)
      lost.set(node, process !== host.id && (links.get(process)?.monitor.isLost() ?? true))
    }
    return lost.get(node) === true
  }
  const { unloaded, outdated } = replicas
  const counts = {
    groups: unloaded.size,
    starting: outdated.size,
    leading: 0,
    paused: 0,
    degraded: unloaded.countWith(isLost),
    unloaded: unloaded.size,
    waitingCalls: unloading.waiting,
  }
  const leaderless: string[] = []
  const failed: { name: string; error: Error }[] = []
  const rebuilding: string[] = []
  const settledBeforeMs = environment.now() - LOAD_MS
  for (const replica of replicas.values()) {
    const { name, isLive, isPaused, isStopped, isUnloaded, failure, member, record } = replica
    if (record.isRolledBack || record.rebuild) rebuilding.push(name)
    if (failure !== null) failed.push({ name, error: failure })
    if (!isLive) continue
    counts.groups += 1
    if (isPaused) counts.paused += 1
    if (isUnloaded) counts.unloaded += 1
    if (member !== null && member.raft.leader === member.raft.id) counts.leading += 1
    const isRoutine = isUnloaded || replica.transitionAtMs > settledBeforeMs
    const hasLostMember =
      member?.raft.membership.peers.some(({ id }) => isLost(id)) ??
      record.identity?.voters.some(isLost)
    if (hasLostMember || (!isRoutine && member?.lacksFollower())) counts.degraded += 1
    if (isRoutine) continue
    if (member === null) counts.starting += Number(failure === null && !isStopped)
    else if (member.raft.leader === null) leaderless.push(name)
  }
  const queuedBytes = {
    proposals: budgets.proposals.totalBytes,
    sending: links.budget.bytes,
    writing: budgets.entries.totalBytes,
  }
  const others = host.peers().filter(({ id }) => id !== host.id)
  const peers = others.map(({ id }) => ({
    id,
    state: stateOf(links.get(id)?.monitor, positions.isPending(id)),
  }))
  const status = { ...counts, leaderless, failed, peers, queuedBytes }
  if (!host.allowRollback && rebuilding.length === 0) return status
  const awaitedPeers = host.allowRollback ? host.awaitedPeers() : []
  return { ...status, rollback: { awaitedPeers, groups: rebuilding } }
}

function stateOf(monitor: PeerMonitor | undefined, isComparing: boolean): HostPeerStatus['state'] {
  if (monitor === undefined || monitor.isDown) return 'down'
  if (monitor.isLost()) return 'unresponsive'
  return monitor.kind === 'unknown' || (monitor.kind === 'host' && isComparing)
    ? 'connecting'
    : 'up'
}
