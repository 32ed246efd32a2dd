/**
 * Tests a node that receives a snapshot while it has a longer, conflicting log. To create this
 * state, an isolated leader keeps appending entries while the majority commits and compacts fewer
 * entries.
 */
import { failSimulation } from '../environment/fail-simulation.ts'
import type { Clients } from '../cluster/clients.ts'
import type { IsolationParts } from './leader-isolation.ts'

export interface DivergenceParts extends IsolationParts {
  readonly clients: Clients
}

/** The partition heals after this many checks, even if no new leader was elected. */
const MAX_CHECKS = 20

/**
 * Isolates the leader and sends it up to `mostWrites` writes. Heals the partition once a new leader
 * has compacted the entries that the old leader needs to catch up.
 */
export function isolateUntilCompacted(parts: DivergenceParts, mostWrites: number): void {
  const { cluster, clients, random, electionMs, later } = parts
  const [leader] = cluster.leaders
  if (leader === undefined || cluster.members.length < 3) return
  /** The last index that may have been replicated. */
  const { lastIndex } = cluster.diskOf(leader)
  cluster.injected('leader stranded')
  cluster.isolate(leader)
  const writes = random.whole(1, Math.max(2, mostWrites))
  for (let write = 0; write < writes; write++) clients.write(leader).catch(failSimulation)
  const check = (checks: number): void => {
    const successor = cluster.leaders.find((id) => id !== leader)
    const status = successor === undefined ? null : cluster.statusOf(successor)
    if (checks === MAX_CHECKS || (status !== null && status.firstIndex > lastIndex + 1))
      return cluster.heal()
    if (successor !== undefined) cluster.snapshot(successor)
    later(electionMs / 4, () => check(checks + 1))
  }
  later(electionMs, () => check(1))
}
