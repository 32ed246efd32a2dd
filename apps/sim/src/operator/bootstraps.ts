/** Cluster bootstrap scenarios. */
import { bootstrapMember, restoreBackup } from '@coracle/cluster'
import { steadyEnvironment } from '@coracle/simulator/internal'
import { DatabaseMachine, emptyDatabase } from '../harness/database-machine.ts'
import { encodeWrite, SequenceMachine } from '../harness/sequence-machine.ts'
import { Deployment } from './deployment.ts'
import type { Host } from './host.ts'

export const BOOTSTRAPS: Readonly<Record<string, (deployment: Deployment) => Promise<void>>> = {
  bootstrap,

  async 'bootstrap five'(deployment) {
    deployment.voters = 5
    await bootstrap(deployment)
  },

  /** One initial member imports existing data. The others must receive it. */
  async 'bootstrap from existing data'(deployment) {
    const { world, invariants } = deployment
    const host = world.random.pick(addFounders(deployment))
    const stateMachine = world.capabilities.hasSyncPoints
      ? new DatabaseMachine(world, emptyDatabase())
      : new SequenceMachine(world)
    stateMachine.apply([{ index: 1, term: 1, data: encodeWrite(1) }])
    const environment = steadyEnvironment(world.clock, world.random)
    await world.eventually('the data was imported', async () => {
      host.wipe()
      const importing = bootstrapMember({ storage: host.disk.open(), stateMachine, environment })
      // The state machine may decline or fail to produce a snapshot.
      return (await Promise.allSettled([importing]))[0].status === 'fulfilled'
    })
    invariants.confirmLoss([1])
    deployment.lastSequence = 1
    await deployment.startAll(deployment.hosts)
  },

  /**
   * Grows a cluster from one member to three. The second member must remain a learner until the
   * third member joins.
   */
  async 'grow from one'(deployment) {
    const { world } = deployment
    const [first] = deployment.addHosts(1) as [Host]
    await runStandalone(first, deployment)
    await deployment.startAll([first])
    await deployment.startAll(deployment.addHosts(1))
    if (deployment.membership?.voters.length !== 1)
      world.violated('never two voters', 'the second member became a voter')
    if (world.random.chance(0.5))
      await deployment.rollOut(async () => {
        await first.close()
        await deployment.startAll([first])
      })
    await deployment.startAll(deployment.addHosts(1))
  },

  /**
   * Each host's disk already contains a single-member cluster, left over from a standalone run or
   * copied from a disk image. The hosts must not form a cluster until the operator has wiped all
   * disks except one.
   */
  async 'bootstrap with leftover standalone data'(deployment) {
    const { world } = deployment
    const hosts = addFounders(deployment)
    const [first, ...others] = hosts as [Host, ...Host[]]
    const isImage = world.random.chance(0.5)
    await runStandalone(first, deployment)
    for (const host of others)
      if (isImage) first.copyDiskTo(host)
      else await runStandalone(host, deployment)
    for (const host of hosts) host.mayBeRejected = true
    await deployment.launch(hosts)
    await world.sleepTimeouts(5)
    if (hosts.some(({ member }) => member !== null))
      world.violated('one cluster', 'a member started although another host has conflicting data')
    for (const host of hosts) host.crash()
    for (const host of others) host.wipe()
    for (const host of hosts) host.mayBeRejected = false
    await deployment.startAll(hosts)
  },
}

export async function bootstrap(deployment: Deployment): Promise<void> {
  await deployment.startAll(addFounders(deployment))
}

/** Restores a backup into a second deployment while the original keeps running. */
export async function restore(original: Deployment, name: string): Promise<Deployment> {
  const { world } = original
  const restored = new Deployment(name, world)
  const host = world.random.pick(addFounders(restored))
  const environment = steadyEnvironment(world.clock, world.random)
  await restoreBackup(await original.backUp(), { storage: host.disk.open(), environment })
  restored.lastSequence = original.lastSequence
  restored.invariants.confirmLoss(original.invariants.acknowledged)
  await restored.startAll(restored.hosts)
  if (restored.clusterId === original.clusterId)
    world.violated(
      'a restore is another cluster',
      'the restored cluster has the same ID as the original',
    )
  return restored
}

export async function runStandalone(host: Host, { world }: Deployment): Promise<void> {
  host.start({ address: '' })
  await world.eventually(`${host.address} is running standalone`, () => host.member !== null)
  await host.close()
}

function addFounders(deployment: Deployment): readonly Host[] {
  const hosts = deployment.addHosts(deployment.voters)
  deployment.founders = hosts.map(({ address }) => address)
  return hosts
}
