/**
 * Tests a follower that installs a snapshot while it has pending proposals. The leader receives the
 * proposals, but the follower receives nothing until their entries have been compacted.
 */
import { failSimulation } from '../environment/fail-simulation.ts'
import type { DivergenceParts } from './divergent-leader.ts'

const CHECKS_PER_TIMEOUT = 8
/** The partition heals after this many checks, even if no leader has compacted its log. */
const MAX_CHECKS = 3 * CHECKS_PER_TIMEOUT

/** Sends up to `mostWrites` writes to such a follower. Usually, the leader also changes. */
export function forwardUntilCompacted(parts: DivergenceParts, mostWrites: number): void {
  const { cluster, clients, random, electionMs, later } = parts
  const [leader] = cluster.leaders
  const followers = cluster.members.filter((id) => id !== leader && cluster.host(id).isOn)
  const [follower, successor] = random.shuffle(followers)
  if (leader === undefined || follower === undefined || successor === undefined) return
  cluster.injected('proposals compacted before the reply')
  cluster.trace(`network partition: all nodes to ${follower}`)
  for (const id of cluster.ids) cluster.network.cut(id, follower)
  const writes = random.whole(1, mostWrites)
  for (let write = 0; write < writes; write++) clients.write(follower).catch(failSimulation)
  const nextLeader = random.chance(0.8) ? successor : leader
  const check = (checks: number): void => {
    const status = cluster.statusOf(nextLeader)
    const leads = status?.role === 'leader'
    const isCompacted = leads && status.firstIndex > cluster.diskOf(follower).lastIndex + 1
    if (checks === MAX_CHECKS || (isCompacted && checks > 2)) return cluster.heal()
    if (leads) cluster.snapshot(nextLeader)
    else if (checks === 2) cluster.transfer(nextLeader)
    later(electionMs / CHECKS_PER_TIMEOUT, () => check(checks + 1))
  }
  check(0)
}
