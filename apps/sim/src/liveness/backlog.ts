import { type Deployment, failureOf } from './deployment.ts'

/**
 * Number of concurrent writers. It is high enough to fill the leader's window of in-flight
 * AppendEntries messages and to propose several commands per tick.
 */
const WRITERS = 56
const COMMAND = new Uint8Array(1_000)
/**
 * Maximum time for a new commit index to reach the followers, in election timeouts. This equals two
 * heartbeat intervals.
 */
const MAX_COMMIT_DELAY = 0.4

/**
 * Saturates the leader's network links. The writers start at different times so that their commands
 * are not batched into large messages.
 */
export async function createBacklog({ world, victim }: Deployment): Promise<void> {
  const write = async (): Promise<void> => {
    while (victim.node !== null) await failureOf(victim.node.propose(COMMAND))
  }
  for (let writer = 0; writer < WRITERS; writer++) {
    world.spawn(write())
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
