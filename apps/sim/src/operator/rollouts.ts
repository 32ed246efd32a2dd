/**
 * Scenarios for the documented rollout procedures, such as rolling restarts. No request may fail,
 * and no member may be rejected at startup.
 */
import type { Deployment } from './deployment.ts'
import type { Host } from './host.ts'

/**
 * Runs one scenario against a deployment. Resolves with false if the scenario was skipped because
 * its preconditions were not met.
 */
export type Operation = (deployment: Deployment) => Promise<false | void>

export const ROLLOUTS: Readonly<Record<string, Operation>> = {
  async restart(deployment) {
    await deployment.rollOut(() => restartEach(deployment))
  },

  async 'replace disks'(deployment) {
    await deployment.rollOut(async () => {
      for (const host of pickTwo(deployment)) {
        await host.close()
        host.wipe()
        await deployment.startAll([host])
        deployment.checkVotersRunning(`after ${host.address} started`)
      }
    })
  },

  async 'replace machines, stopping first'(deployment) {
    const { world } = deployment
    deployment.founders = []
    for (const host of pickTwo(deployment)) {
      // Only followers are killed abruptly. Killing the leader would force an election and delay
      // requests.
      const isKilled = host.member?.node.status().role !== 'leader' && world.random.chance(0.3)
      await deployment.rollOut(async () => {
        if (!isKilled) await host.close()
        deployment.drop(host)
        await deployment.startAll(deployment.addHosts(1))
        if (!isKilled || deployment.hosts.length === deployment.voters)
          deployment.checkVotersRunning(`after the replacement for ${host.address} started`)
      })
    }
  },

  async 'replace machines, starting first'(deployment) {
    deployment.founders = []
    await deployment.rollOut(async () => {
      for (const host of pickTwo(deployment)) {
        await deployment.startAll(deployment.addHosts(1))
        await host.close()
        deployment.drop(host)
        deployment.checkVotersRunning(`after ${host.address} shut down`)
      }
    })
  },

  /**
   * Scales the cluster from three members to five and back, as a Helm chart would. The chart
   * derives the initial member list (`founders`) from the replica count, so old and new pods
   * temporarily have different lists.
   */
  async 'scale with founders'(deployment) {
    const { founders, hosts, world } = deployment
    if (founders.length !== 3 || hosts.length !== 3) return false
    await deployment.rollOut(async () => {
      const added = deployment.addHosts(2)
      deployment.founders = hosts.map(({ address }) => address)
      await deployment.startAll(added)
      await restartEach(deployment, hosts.slice(0, 3))
      deployment.voters = 5
      await deployment.waitUntilHealthy()
      deployment.founders = founders
      deployment.voters = 3
      const isRolledFirst = world.random.chance(0.3)
      if (isRolledFirst) await restartEach(deployment)
      await deployment.retire(added)
      if (!isRolledFirst) await restartEach(deployment)
    })
    return undefined
  },

  async 'scale with learners'(deployment) {
    const { world } = deployment
    await deployment.rollOut(async () => {
      const added = deployment.addHosts(2)
      await deployment.startAll(added)
      await restartEach(deployment, pickTwo(deployment))
      await deployment.waitUntilHealthy()
      if (deployment.membership?.peers.length === deployment.hosts.length) {
        await world.sleepTimeouts(3)
        const before = world.network.requests
        await world.sleepTimeouts(3)
        const sent = world.network.requests - before
        if (
          world.plan.loss === 0 &&
          world.network.dns.records.size === 1 &&
          sent > deployment.hosts.length
        )
          world.violated('idle cost is linear', `an idle cluster has sent ${sent} requests`)
      }
      await deployment.retire(added)
    })
  },

  async 'move one'(deployment) {
    const host = deployment.world.random.pick(deployment.hosts)
    await deployment.rollOut(async () => {
      await host.close()
      host.moveTo(deployment.nextAddress())
      deployment.founders = []
      await deployment.startAll([host])
    })
  },

  /**
   * Restarts all members with new addresses. A member may get an address that another member used
   * before.
   */
  async 'move all'(deployment) {
    const { hosts, world, founders } = deployment
    const old = hosts.map(({ address }) => address)
    const fresh = hosts.map(() => deployment.nextAddress())
    const pool = world.random.shuffle(world.random.chance(0.5) ? fresh : [...fresh, ...old])
    for (const [at, host] of hosts.entries()) host.moveTo(pool[at] ?? '')
    deployment.founders = founders.length > 0 ? hosts.map(({ address }) => address) : []
    await deployment.startAll(hosts)
  },
}

export async function restartEach(
  deployment: Deployment,
  hosts: readonly Host[] = deployment.world.random.shuffle(deployment.hosts),
): Promise<void> {
  for (const host of hosts) {
    await host.close()
    await deployment.world.sleepTimeouts(deployment.world.random.pick([0, 0, 0, 1, 5]))
    await deployment.startAll([host])
  }
}

function pickTwo({ world, hosts }: Deployment): readonly Host[] {
  return world.random.shuffle(hosts).slice(0, 2)
}
