/** Faults and operator actions. Each one ends by itself. */
import { BackupError } from '@coracle/backup'
import { transientFaults } from '../harness/faults.ts'
import { HEALTHY } from './bucket.ts'
import type { Deployment } from './deployment.ts'
import type { Service } from './service.ts'
import { ELECTION_MS } from './world.ts'

export type Faults = Readonly<Record<string, (deployment: Deployment) => Promise<void>>>

/** Faults that interrupt the cluster, and keep its data. */
export const OUTAGES: Faults = {
  'transient faults': injectTransient,

  async shutdown(deployment) {
    const victims = pickVictims(deployment)
    await Promise.all(victims.map((service) => service.close()))
    await waitRandomly(deployment)
    for (const service of victims) service.start()
  },

  async pause(deployment) {
    const ms = drawDuration(deployment)
    await Promise.all(pickVictims(deployment).map((service) => service.pause(ms)))
  },
}

export const CLUSTER_FAULTS: Faults = {
  ...OUTAGES,
  'more transient faults': injectTransient,

  /** The next agent finds a gap in the history, and crashes during its first uploads. */
  async 'crash during takeover'(deployment) {
    const { world, writers } = deployment
    const { clock, random } = world
    for (let crashes = 2; crashes > 0; crashes--) {
      const victim = pickVictims(deployment)[0] as Service
      deployment.active = null
      victim.crash()
      victim.start()
      writers.add(3)
      await clock.sleep(2 * ELECTION_MS)
      if (random.chance(0.5)) await compact(deployment)
      for (let polls = 400; polls > 0 && deployment.active === null; polls--) await clock.sleep(50)
      writers.add(5)
      await clock.sleep(random.exponential(500))
    }
  },

  async 'leadership transfer'({ world, services }) {
    const nodes = services.flatMap(({ running }) => running?.node ?? [])
    const leader = nodes.find((node) => node.status().role === 'leader')
    await Promise.allSettled([leader?.transferLeadership(world.random.pick(nodes).id)])
  },

  async 'wiped disk'(deployment) {
    if (deployment.services.length === 1) return
    await deployment.untilHealthy()
    const service = deployment.world.random.pick(deployment.services)
    service.wipe()
    await waitRandomly(deployment)
    service.start()
  },

  /** The operator accepts the loss of all writes after the restore point. */
  async restore(deployment) {
    const { world, services, auditor } = deployment
    const { random } = world
    const at = new Date(world.timeOfDay() - random.whole(0, 10_000))
    const restored = await auditor.restore(random.chance(0.5) ? { at } : {})
    if (restored instanceof BackupError) return
    if (random.chance(0.3)) await Promise.all(services.map((service) => service.close()))
    for (const service of services) service.wipe()
    deployment.history = restored.history.fork(restored)
    const bumpRevision = random.pick([undefined, 0])
    await random.pick(services).restore(restored.backup.toFirstContents({ bumpRevision }))
    for (const service of services) service.start()
  },
}

export const BUCKET_FAULTS: Faults = {
  'slow bucket': (deployment) => {
    const { random } = deployment.world
    return degrade(deployment, {
      bytesPerMs: random.pick([2, 10]),
      latencyMs: random.pick([20, 600]),
    })
  },

  'failing bucket': (deployment) =>
    degrade(deployment, { errors: deployment.world.random.pick([0.3, 1]) }),

  'bucket fails for one host': (deployment) =>
    degrade(deployment, {
      errors: 1,
      host: deployment.world.random.pick(deployment.services).address,
    }),
}

/** Discards the cluster's history, whether or not it is saved. */
export async function compact(deployment: Deployment): Promise<void> {
  await deployment.call(deployment.history, async (client) => {
    const { revision } = await client.range('any')
    deployment.world.record('operator: compact', `${revision}`)
    return await client.compact(revision)
  })
}

async function injectTransient(deployment: Deployment): Promise<void> {
  const { world, services } = deployment
  const faults = transientFaults(
    world,
    () => services,
    (service) => service.start(),
  )
  const inject = (victim: Service): Promise<void> => {
    const [name, fault] = world.random.pick(Object.entries(faults))
    world.record(`fault: ${name}`, victim.address)
    return fault(victim, drawDuration(deployment))
  }
  await Promise.all(pickVictims(deployment).map(inject))
}

async function degrade(deployment: Deployment, changes: Partial<typeof HEALTHY>): Promise<void> {
  deployment.bucket.conditions = { ...HEALTHY, ...changes }
  await waitRandomly(deployment)
  await waitRandomly(deployment)
  deployment.bucket.conditions = HEALTHY
}

/** Picks some replicas, which often include the active agent's. */
function pickVictims({ world: { random }, services, active }: Deployment): readonly Service[] {
  const first = random.chance(0.5) ? services.filter(({ address }) => address === active) : []
  return [...new Set([...first, ...random.shuffle(services)])].slice(0, random.pick([1, 1, 2, 3]))
}

/** The longest durations outlast the backup agent's lease. */
function drawDuration({ world }: Deployment): number {
  return world.random.whole(0, world.random.pick([1, 4, 20]) * ELECTION_MS)
}

function waitRandomly(deployment: Deployment): Promise<void> {
  return deployment.world.clock.sleep(drawDuration(deployment))
}
