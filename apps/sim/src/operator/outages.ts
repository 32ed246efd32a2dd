/** Infrastructure events that the cluster must survive without operator intervention. */
import type { Deployment } from './deployment.ts'
import type { Host } from './host.ts'
import { type Operation, restartEach } from './rollouts.ts'
import { ELECTION_MS } from './world.ts'

export const OUTAGES: Readonly<Record<string, Operation>> = {
  /**
   * Replaces all hosts. The new hosts join first, and then the old hosts shut down, either together
   * or one by one. An old host may freeze briefly before it shuts down.
   */
  async 'switch to new machines'(deployment) {
    const { world } = deployment
    if (world.plan.loss > 0) return false
    const old = deployment.hosts.slice()
    deployment.founders = []
    await deployment.startAll(deployment.addHosts(deployment.voters))
    const isConcurrent = world.random.chance(0.5)
    const end = async (host: Host): Promise<void> => {
      // Use only short stalls during a concurrent shutdown. A long stall would cause a loss of
      // quorum, and graceful shutdown would time out.
      await host.pause(world.random.pick([0, 1.2, isConcurrent ? 1.2 : 4]) * ELECTION_MS)
      await deployment.retire([host])
    }
    if (isConcurrent) await Promise.all(old.map(end))
    else for (const host of old) await end(host)
    await deployment.call({ mustSucceed: false })
    return undefined
  },

  /**
   * All voters and learners shut down at almost the same time. The cluster must recover when only
   * the original voters restart.
   */
  async 'stop all members concurrently'(deployment) {
    const { world, founders, hosts } = deployment
    if (world.plan.loss > 0 || founders.length !== hosts.length) return false
    const learners = deployment.addHosts(world.random.pick([1, 2, 4]))
    await deployment.startAll(learners)
    await deployment.waitUntilHealthy()
    const stop = async (host: Host): Promise<void> => {
      await world.sleepTimeouts(world.random.pick([0, 0.5]) * world.random.next())
      await host.close()
    }
    await Promise.all(hosts.map(stop))
    for (const host of learners) deployment.drop(host)
    await deployment.startAll(deployment.hosts)
    return undefined
  },

  async 'a disk hangs'(deployment) {
    const { world } = deployment
    const stuck = world.random.pick(deployment.hosts)
    await withPolicy(deployment, { replaceAfterMs: 6 * ELECTION_MS }, async () => {
      const spares = deployment.addHosts(1)
      await deployment.startAll(spares)
      await deployment.waitUntilHealthy()
      let resume = (): void => {}
      const hang = new Promise<void>((resolve) => (resume = resolve))
      stuck.disk.beforeWrite = () => hang
      await deployment.call({ mustSucceed: false })
      await world.eventually(`${stuck.address} is neither ready nor a voter`, () => {
        const { id = '', isReady } = stuck.member?.health() ?? {}
        return !isReady && deployment.membership?.voters.includes(id) === false
      })
      resume()
      await deployment.waitUntilHealthy()
      await deployment.retire(spares)
    })
  },

  /**
   * Spreads six hosts over three availability zones and restarts the hosts in one zone. Afterwards,
   * the cluster must still survive the loss of any zone.
   */
  async 'a zone fails'(deployment) {
    const { world, hosts } = deployment
    if (hosts.length !== 3) return false
    const first = hosts.slice()
    deployment.founders = []
    const added = deployment.addHosts(3)
    for (const [at, host] of world.random.shuffle(hosts).entries()) host.zone = `zone ${at % 3}`
    await deployment.startAll(added)
    await restartEach(deployment, first)
    const pickZone = (): readonly Host[] => {
      const { zone } = world.random.pick(hosts)
      return hosts.filter((host) => host.zone === zone)
    }
    const maintained = pickZone()
    for (const host of maintained) await host.close()
    await deployment.startAll(maintained)
    await world.eventually('the loss of a zone is tolerated', () =>
      hosts.some(({ member }) => {
        const { tolerance, members = [] } = member?.health() ?? {}
        const zones = members.flatMap(({ role, zone }) => (role === 'learner' ? [] : (zone ?? [])))
        return tolerance === 1 && zones.length === 3
      }),
    )
    const lost = pickZone()
    for (const host of lost) host.crash()
    await deployment.call({ mustSucceed: false })
    await deployment.startAll(lost)
    await deployment.retire(added)
    return undefined
  },

  /**
   * A dead member must be removed after `removeAfterMs`, even if the leader changes several times
   * during that period.
   */
  async 'a host fails permanently'(deployment) {
    const { world } = deployment
    if (world.plan.loss > 0) return false
    await withPolicy(deployment, { removeAfterMs: 30 * ELECTION_MS }, async () => {
      const gone = deployment.addHosts(1)
      await deployment.startAll(gone)
      const id = gone[0]?.member?.node.id ?? ''
      await deployment.retire(gone)
      await world.eventually('the machine is removed', async () => {
        await world.sleepTimeouts(6)
        const leaders = deployment.hosts.filter(
          (each) => each.member?.node.status().role === 'leader',
        )
        await restartEach(deployment, leaders)
        return deployment.membership?.learners.includes(id) === false
      })
    })
    return undefined
  },
}

/**
 * Temporarily enables automatic replacement or removal of unresponsive members while `work` runs.
 * All other scenarios must pass with these features disabled.
 */
async function withPolicy(
  deployment: Deployment,
  policy: Deployment['policy'],
  work: () => Promise<void>,
): Promise<void> {
  deployment.policy = policy
  await restartEach(deployment)
  await work()
  deployment.policy = {}
  await restartEach(deployment)
}
