/**
 * A log that conflicts with the snapshot that replaces it, and is longer: what an isolated leader has
 * appended while the others committed less than it did, and compacted that.
 */
import { failSimulation } from '../environment/fail-simulation.ts'
import type { Clients } from '../cluster/clients.ts'
import type { IsolationParts } from './leader-isolation.ts'

export interface DivergenceParts extends IsolationParts {
  readonly clients: Clients
}

/** After so many checks the old leader's isolation ends, whether or not there is a new leader. */
const MAX_CHECKS = 20

/**
 * Isolates the leader with up to `mostWrites` writes that no other node receives, until its successor has
 * committed entries, taken a snapshot, and compacted the entries that the old leader would need.
 */
export function isolateUntilCompacted(parts: DivergenceParts, mostWrites: number): void {
  const { cluster, clients, random, electionMs, later } = parts
  const [leader] = cluster.leaders
  if (leader === undefined || cluster.members.length < 3) return
  /** The end of the log that the leader may share with the others. */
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
