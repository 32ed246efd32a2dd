import { succeeds } from '../harness/requests.ts'
import type { Deployment } from './deployment.ts'

/**
 * Number of concurrent writers. Chosen to fill the leader's replication window and to propose
 * several commands per Raft tick.
 */
const WRITERS = 56
const COMMAND_BYTES = 1_000
/**
 * Followers must receive a new commit index within 0.4 election timeouts (two heartbeat intervals).
 */
const MAX_COMMIT_DELAY = 0.4

/** Saturates the leader's network links. Writer start times are staggered to prevent batching. */
export async function createBacklog(deployment: Deployment): Promise<void> {
  const { world, victim, invariants } = deployment
  const keepWriting = async (): Promise<void> => {
    while (deployment.hasLoad)
      await invariants.track((write) => succeeds(victim.propose(write, COMMAND_BYTES)), victim)
  }
  for (let writer = 0; writer < WRITERS; writer++) {
    world.spawn(keepWriting())
    await world.sleepTimeouts(0.03)
  }
}

/**
 * Checks that followers receive the new commit index promptly, even when log entries are queued on
 * the network.
 */
export async function checkCommitDelay({ world, victim, healthy }: Deployment): Promise<void> {
  for (let sample = 0; sample < 10; sample++) {
    const { commitIndex = Infinity, peers = [] } = victim.node?.status() ?? {}
    await world.sleepTimeouts(MAX_COMMIT_DELAY)
    for (const { id, address, node } of healthy) {
      const matchIndex = peers.find((peer) => peer.id === id)?.matchIndex ?? Infinity
      if ((node?.status().commitIndex ?? 0) < Math.min(commitIndex, matchIndex))
        world.violated('commit index is not delayed', `the commit index reached ${address} late`)
    }
  }
}
