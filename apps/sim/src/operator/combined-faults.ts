/** Operator actions on disks and backups, while transient faults overlap and clients keep writing. */
import { Faults } from '../harness/faults.ts'
import type { Deployment } from './deployment.ts'
import { prepareRestore } from './disasters.ts'
import type { Host } from './host.ts'
import type { Operation } from './rollouts.ts'

type Action = (host: Host) => Promise<void> | void

export const combineFaults: Operation = async (deployment) => {
  const { world, invariants } = deployment
  const { random } = world
  if (deployment.founders.length !== deployment.hosts.length || random.chance(0.5)) {
    deployment.founders = []
    await deployment.startAll(deployment.addHosts(random.whole(0, 1)))
  }
  const actions = Object.entries(await prepareActions(deployment))
  const start = (host: Host): void => {
    if (!host.isUp && deployment.hosts.includes(host)) deployment.start(host)
  }
  const faults = new Faults(world, { hosts: () => deployment.hosts, start })
  const operate = async (): Promise<void> => {
    for (let left = random.whole(1, 4); left > 0; left--) {
      await world.sleepTimeouts(random.exponential(4))
      const host = random.pick(deployment.hosts)
      const [name, act] = random.pick(actions)
      world.record(`operator: ${name}`, host.address)
      await act(host)
      for (const each of random.shuffle(deployment.hosts)) start(each)
    }
    await world.sleepTimeouts(random.exponential(2))
  }
  await invariants.underLoad(() => faults.during(operate))
  await Promise.all([deployment.checkProgress(), restartBlockedMembers(deployment)])
  await deployment.waitUntilHealthy()
  await deployment.retire(deployment.hosts.slice(deployment.voters))
}

/**
 * A recovered member waits for every host that has contacted it. If the operator has decommissioned
 * those hosts, the warning asks for a restart.
 */
function restartBlockedMembers(deployment: Deployment): Promise<void> {
  const { world, hosts } = deployment
  return world.eventually('all hosts started', () => {
    const starting = hosts.filter(({ member }) => member === null)
    for (const host of starting) {
      const [, awaited] =
        /a reply from (.+), where the previous cluster/.exec(host.warnings.at(-1) ?? '') ?? []
      if (awaited === undefined || hosts.some(({ address }) => awaited.includes(address))) continue
      host.crash()
      deployment.start(host)
    }
    return starting.length === 0
  })
}

async function prepareActions(deployment: Deployment): Promise<Record<string, Action>> {
  const { invariants, founders } = deployment
  const saved = await deployment.checkProgress()
  const restore = await prepareRestore(deployment)

  /** Rebuilds the cluster from one host. Meanwhile, no fault restarts or crashes that host. */
  const rebuild = async (source: Host, prepare: (host: Host) => Promise<unknown>) => {
    const copy = deployment.createHost(source.address)
    source.copyDiskTo(copy)
    const { hosts } = deployment
    const replacements = hosts.map((host) =>
      host === source ? copy : deployment.createHost(host.address),
    )
    for (const host of hosts) host.wipe()
    deployment.hosts = replacements.filter((host) => host !== copy)
    deployment.clusterId = null
    deployment.voters = Math.max(3, founders.length)
    await prepare(copy)
    deployment.hosts = replacements
  }

  return {
    'wipe a disk'(host) {
      // A second loss before the first member is replaced would destroy the quorum.
      if (deployment.isHealthy) host.wipe()
    },

    'copy a disk to a new host'(host) {
      if (founders.length > 0) return
      const copy = deployment.createHost()
      host.crash()
      host.copyDiskTo(copy)
      deployment.hosts = deployment.hosts.map((each) => (each === host ? copy : each))
    },

    async 'restore a backup'(host) {
      await rebuild(host, restore)
      invariants.confirmLoss(saved)
    },

    /** The most up-to-date log contains every acknowledged write, so none may be lost. */
    async 'recover the newest log'() {
      for (const host of deployment.hosts) host.crash()
      const [newest] = deployment.hosts.toSorted(
        ({ disk: { lastPosition: a } }, { disk: { lastPosition: b } }) =>
          b.term - a.term || b.index - a.index,
      )
      await rebuild(newest as Host, (host) => host.recover())
    },
  }
}
