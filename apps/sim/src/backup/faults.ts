/** Faults and operator actions, in addition to the common faults. Each one ends by itself. */
import { BackupError } from '@coracle/backup'
import { restoreSnapshot } from '@coracle/cluster/internal'
import type { KvContents } from '@coracle/kv-state-machine'
import { encodeCheckedTerm, encodeSnapshot } from '@coracle/kv-state-machine/internal'
import type { FirstCommands } from '@coracle/raft-core'
import { steadyEnvironment } from '@coracle/simulator/internal'
import { Faults } from '../harness/faults.ts'
import { SimulatedHost } from '../harness/host.ts'
import { HEALTHY } from './bucket.ts'
import type { Deployment } from './deployment.ts'
import { listApplied } from './history.ts'
import type { Service } from './service.ts'
import { ELECTION_MS, type World } from './world.ts'

export type Actions = Readonly<Record<string, (deployment: Deployment) => Promise<void>>>

/** The longest faults outlast the backup agent's lease. In election timeouts. */
const MAX_TIMEOUTS = 20

/** Returns the faults that interrupt the cluster, and keep its data. */
export function createFaults(deployment: Deployment): Faults<Service> {
  const { world, services } = deployment
  return new Faults(world, {
    hosts: () => services,
    start: (service) => service.start(),
    pickHost: () => pickVictims(deployment)[0] as Service,
    maxTimeouts: MAX_TIMEOUTS,
    extra: {
      async 'leadership transfer'({ running }) {
        const nodes = services.flatMap((service) => service.running?.node ?? [])
        const leader = nodes.find((node) => node.status().role === 'leader')
        const transfer = running && leader?.transferLeadership(running.node.id)
        // The transfer never settles if the leader crashes.
        await Promise.race([Promise.allSettled([transfer]), world.sleepTimeouts(MAX_TIMEOUTS)])
      },
    },
  })
}

export async function shutDown(deployment: Deployment): Promise<void> {
  const victims = pickVictims(deployment)
  await Promise.all(victims.map((service) => service.close()))
  await waitRandomly(deployment)
  for (const service of victims) service.start()
}

export const CLUSTER_ACTIONS: Actions = {
  shutdown: shutDown,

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

  async 'wiped disk'(deployment) {
    if (deployment.services.length === 1) return
    await deployment.untilHealthy()
    const service = deployment.world.random.pick(deployment.services)
    service.wipe()
    await waitRandomly(deployment)
    service.start()
  },

  /** An agent with a wrong key file must stop before it writes to the archive. */
  async 'wrong key'(deployment) {
    const { world, bucket } = deployment
    // The first agent decides which key an empty archive has.
    if (bucket.fullBackupTimes.length === 0) return
    const victims = pickVictims(deployment)
    const restartWith = (keyFile: string | undefined): Promise<unknown> =>
      Promise.all(
        victims.map(async (service) => {
          service.nextKeyFile = keyFile
          await service.close()
          service.start()
        }),
      )
    await restartWith(world.drawWrongKeyFile())
    await world.clock.sleep(world.random.whole(0, 5 * ELECTION_MS))
    await restartWith(world.plan.keyFile)
  },

  /** The operator accepts the loss of all writes after the restore point. */
  async restore(deployment) {
    const { world, services, auditor } = deployment
    const { random } = world
    const at = new Date(world.timeOfDay() - random.whole(0, 10_000))
    const isByTime = random.chance(0.5)
    const restored = await auditor.restore(isByTime ? { at } : {})
    if (restored instanceof BackupError || (isByTime && restored.backup.mayBeStale)) return
    const bumpRevision = random.pick([undefined, 0])
    const spare = await restoreToSpare(world, restored.backup.toFirstContents({ bumpRevision }))
    if (random.chance(0.3)) await Promise.all(services.map((service) => service.close()))
    for (const service of services) service.wipe()
    deployment.history = restored.history.fork(restored)
    deployment.invariants.confirmLoss(listApplied(restored.pairs.keys()))
    spare.copyDiskTo(random.pick(services))
    for (const service of services) service.start()
  },
}

export const BUCKET_FAULTS: Actions = {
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

export function jumpClock(deployment: Deployment): void {
  for (const { address } of pickVictims(deployment)) deployment.clocks.jump(address)
}

/** Discards the cluster's history, whether or not it is saved. */
export async function compact(deployment: Deployment): Promise<void> {
  await deployment.call(deployment.history, async (client) => {
    const { revision } = await client.range('any')
    deployment.world.record('operator: compact', `${revision}`)
    return await client.compact(revision)
  })
}

/** Restores onto a spare host, where no fault can interrupt the restore. */
async function restoreToSpare(world: World, contents: KvContents): Promise<SimulatedHost<never>> {
  const spare = new SimulatedHost<never>(world, 'spare')
  const environment = steadyEnvironment(world.clock, world.random)
  // As in `restoreEmbeddedAt`, the record keeps the member from raising the revision again.
  const firstCommands: FirstCommands = async ({ last }) => [encodeCheckedTerm(last.term)]
  const options = { storage: spare.disk.open(), environment, firstCommands }
  await restoreSnapshot({ term: 1, index: 1 }, encodeSnapshot(contents), options)
  return spare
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

function waitRandomly({ world }: Deployment): Promise<void> {
  return world.sleepTimeouts(world.random.next() * world.random.pick([1, 4, MAX_TIMEOUTS]))
}
