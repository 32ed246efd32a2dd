/**
 * Tests the worst case for leader leases: the leader is isolated and a new leader is elected as
 * early as possible. Both leaders receive reads, and neither may return stale data.
 */
import type { Cluster } from '../cluster/cluster.ts'
import { failSimulation } from '../environment/fail-simulation.ts'
import type { Random } from '../environment/random.ts'

export interface IsolationParts {
  readonly cluster: Cluster
  readonly random: Random
  /** The minimum election timeout, ignoring clock drift. */
  readonly electionMs: number
  /** Runs a callback after a delay, unless fault injection is over by then. */
  readonly later: (delayMs: number, run: () => void) => void
}

/** Prepares a follower to take over, then isolates the leader for a few election timeouts. */
export function isolateLeader(parts: IsolationParts): void {
  const { cluster, random, electionMs, later } = parts
  const [leader] = cluster.leaders
  const others = cluster.members.filter((id) => id !== leader && cluster.host(id).isOn)
  if (leader === undefined || others.length < 2) return
  const successor = random.pick(others)
  const isolate = (): void => {
    cluster.injected('leader cut off')
    cluster.isolate(leader)
    // Restart the followers, so that they lose track of when they last received a heartbeat.
    if (random.chance(0.5))
      for (const id of others)
        if (id !== successor) {
          cluster.crash(id)
          cluster.start(id)
        }
    later((1.5 + 2 * random.next()) * electionMs, () => cluster.heal())
  }
  if (random.chance(0.4)) {
    // Start a leadership transfer, so that TimeoutNow is the last message delivered before the
    // partition.
    cluster.transfer(successor)
    later(random.exponential(electionMs / 20), isolate)
  } else {
    // Let the successor's election timer expire first, so that it can win as soon as the other
    // nodes grant votes.
    cluster.trace(`network partition: ${leader} and ${successor}`)
    cluster.network.cut(leader, successor)
    cluster.network.cut(successor, leader)
    later((1 + random.next()) * electionMs, isolate)
  }
}

/** Continuously reads from every node in the leader role to detect stale reads. */
export function readFromLeaders(parts: IsolationParts): void {
  const { cluster, random, electionMs, later } = parts
  for (const id of cluster.leaders) {
    const asked = cluster.host(id).request(
      'read',
      0,
      (node) => node.read(),
      (index) => ({ index, term: 0 }),
    )
    asked?.catch(failSimulation)
  }
  later(random.exponential(electionMs / 20), () => readFromLeaders(parts))
}
