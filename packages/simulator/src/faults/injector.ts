import type { NodeId } from '@coracle/raft-core'
import type { Cluster } from '../cluster/cluster.ts'
import { failSimulation } from '../environment/fail-simulation.ts'
import type { Random } from '../environment/random.ts'
import { electionMsOf, type Plan } from '../plan.ts'
import type { Clients } from '../cluster/clients.ts'
import { isolateUntilCompacted } from './divergent-leader.ts'
import { forwardUntilCompacted } from './lagging-follower.ts'
import { readFromLeaders, isolateLeader } from './leader-isolation.ts'
import { MembershipChanger } from './membership-changes.ts'
import { isolateLeaderWithFollower } from './minority-leader.ts'
import { reconfigureInvalidly, drawLiveOptions, reconfigure } from './reconfiguration.ts'

export interface InjectorParts {
  readonly cluster: Cluster
  readonly plan: Plan
  readonly random: Random
  readonly clients: Clients
}

/** Injects random faults at the configured rates until `stop()` is called. */
export function injectFaults(parts: InjectorParts): { stop(): void } {
  const { cluster, plan, random, clients } = parts
  const { faults } = plan
  let isOver = false
  const duration = (): number => random.exponential(faults.lastsMs)
  const later = (delayMs: number, run: () => void): void =>
    cluster.clock.after(delayMs, () => {
      if (!isOver) run()
    })
  const repeatedly = (meanMs: number, inject: () => void): void => {
    if (meanMs === 0) return
    const next = (): void =>
      later(random.exponential(meanMs), () => {
        inject()
        next()
      })
    next()
  }
  const victim = random.pick(cluster.ids)
  const pickTarget = (): NodeId =>
    faults.hasVictim && random.chance(0.9) ? victim : random.pick(cluster.ids)
  const reports = random.derive('reports')
  const crash = (id: NodeId): void => {
    const closes = cluster.host(id).isOn && reports.chance(faults.closesConnections ?? 0)
    cluster.crash(id)
    if (closes) cluster.closeConnections(id)
    if (random.chance(faults.restartsAtOnce)) cluster.start(id)
  }

  repeatedly(faults.crashMs, () => {
    // Correlated failure: all nodes lose power together.
    const isForAll = random.chance(faults.allAtOnce)
    if (isForAll) cluster.injected('crash of all at once')
    for (const id of isForAll ? cluster.ids : [pickTarget()]) crash(id)
  })
  repeatedly(faults.shutDownMs, () => cluster.shutDown(pickTarget()))
  repeatedly(faults.partitionMs, () => {
    partitionNetwork(cluster, random)
    later(duration(), () => cluster.heal())
  })
  repeatedly(faults.stallMs, () => cluster.stall(pickTarget(), duration()))
  repeatedly(faults.transferMs, () => cluster.transfer(random.chance(0.5) ? pickTarget() : null))
  repeatedly(faults.snapshotMs, () => cluster.snapshot(pickTarget()))
  repeatedly(faults.reconfigureMs, () => {
    const id = random.pick(cluster.ids)
    if (random.chance(0.1)) reconfigureInvalidly(cluster, id)
    else reconfigure(cluster, id, drawLiveOptions(plan, random))
  })
  if (plan.options.reads !== 'lease')
    repeatedly(faults.forgetMs, () => cluster.forgetLeader(random.pick(cluster.ids)))
  repeatedly(faults.falseReportMs ?? 0, () => {
    for (const id of cluster.ids) if (reports.chance(0.5)) cluster.reportLeaderDown(id)
  })
  repeatedly(faults.bitRotMs, () => cluster.host(random.pick(cluster.ids)).rot())
  const membershipChanger = new MembershipChanger(cluster, plan, random.derive('administrator'))
  repeatedly(faults.changeMs, () => {
    membershipChanger.change().catch(failSimulation)
  })

  const electionMs = electionMsOf(plan)
  const divergence = { cluster, clients, random: random.derive('stranding'), electionMs, later }
  repeatedly(faults.divergenceMs, () => isolateUntilCompacted(divergence, plan.burst))
  const lagging = { ...divergence, random: random.derive('lagging') }
  repeatedly(faults.laggingMs ?? 0, () => forwardUntilCompacted(lagging, plan.burst))
  const isolation = { cluster, random, electionMs, later }
  repeatedly(faults.isolationMs, () => isolateLeader(isolation))
  repeatedly(faults.minorityMs ?? 0, () => isolateLeaderWithFollower(isolation, clients))
  if (plan.options.reads === 'lease') readFromLeaders(isolation)

  const watched = new Set<NodeId>()
  /**
   * Crashes the node just after a disk write, before any follow-up write. This is the hardest case
   * for crash recovery.
   */
  const watchDisk = (id: NodeId): void => {
    if (watched.has(id)) return
    watched.add(id)
    cluster.diskOf(id).onDurable = (what) => {
      const isBatch = what === 'batch'
      const probability = isBatch ? faults.crashAtBatch : faults.crashAtSnapshot
      if (isOver || !random.chance(probability)) return
      later(random.exponential(1), () => {
        cluster.injected(isBatch ? 'crash right after a write' : 'crash right after a snapshot')
        crash(id)
      })
    }
  }
  const operator = random.derive('operator')
  /**
   * Repairs a node by copying a peer's state. Corruption is rare, so intact nodes are sometimes
   * repaired too, to improve coverage.
   */
  const repairState = (id: NodeId): void => {
    const host = cluster.host(id)
    if (!operator.chance(host.hasCorruptState ? 0.5 : 0.1)) return
    host.copyStateFrom(cluster.host(operator.pick(cluster.ids))).catch(failSimulation)
  }
  const supervise = (): void => {
    for (const id of cluster.ids) {
      watchDisk(id)
      if (cluster.host(id).isOn) continue
      // Occasionally repair the disk. Otherwise, corruption keeps the node down.
      if (random.chance(0.1)) cluster.host(id).repair()
      repairState(id)
      later(duration(), () => cluster.start(id))
    }
    later(Math.max(1, faults.lastsMs / 2), supervise)
  }
  supervise()
  return {
    stop() {
      isOver = true
      membershipChanger.stop()
    },
  }
}

/**
 * Creates a random partition: a split into two groups, an isolated node, a one-way link failure, or
 * two groups connected through a single node.
 */
function partitionNetwork(cluster: Cluster, random: Random): void {
  const { ids, network, leaders } = cluster
  // Prefer partitioning the leader. Its uncommitted entries get overwritten, which exposes the most
  // bugs.
  const first = random.chance(0.5) ? leaders : []
  const shuffled = [...first, ...random.shuffle(ids).filter((id) => !first.includes(id))]
  const isOneWay = random.chance(0.4)
  const cut = (a: NodeId, b: NodeId): void => {
    network.cut(a, b)
    if (!isOneWay) network.cut(b, a)
  }
  const groupSize = random.whole(1, Math.max(1, shuffled.length - 1))
  const bridge = random.chance(0.3) ? shuffled[groupSize] : undefined
  const group = shuffled.slice(0, groupSize)
  const others = shuffled.slice(groupSize).filter((id) => id !== bridge)
  for (const a of group) for (const b of others) cut(a, b)
  if (shuffled.length < 2) return
  const [here, there] = [group.join(' '), others.join(' ') || 'no node']
  cluster.trace(`network partition: ${here} ${isOneWay ? 'to' : 'and'} ${there}`)
  cluster.injected(groupSize === 1 ? 'node isolated' : 'partition in two')
  if (isOneWay) cluster.injected('one-way partition')
  if (bridge !== undefined && shuffled.length > 2) cluster.injected('bridge')
}
