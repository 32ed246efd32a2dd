/**
 * Disaster recovery scenarios. The operator recovers or restores the data on one host, wipes the
 * other hosts, and starts all hosts in random order. The operator may also make mistakes, such as
 * forgetting to wipe a host or recovering two hosts.
 *
 * The cluster must never suffer a split brain, and must eventually serve the recovered data.
 */
import { restoreBackup } from '@coracle/cluster'
import { steadyEnvironment } from '@coracle/simulator/internal'
import { isSameCluster } from '../harness/invariants.ts'
import type { Deployment } from './deployment.ts'
import type { Host } from './host.ts'
import type { Operation } from './rollouts.ts'

export const DISASTERS: Readonly<Record<string, Operation>> = {
  async 'recover in any order'(deployment) {
    await recoverFromDisaster(deployment, (host) => host.recover())
  },

  async 'restore in any order'(deployment) {
    await recoverFromDisaster(deployment, await prepareRestore(deployment))
  },

  /**
   * The operator leaves three learners running, at addresses that the restored member does not
   * know. They may replace the stopped voters, and keep the original cluster available.
   */
  async 'restore while the original cluster runs on other hosts'(deployment) {
    await recoverFromDisaster(deployment, await prepareRestore(deployment), planRunningLearners)
  },
}

type Recover = (host: Host) => Promise<unknown>

interface RecoveryPlan {
  /** The host whose data the operator wants to keep. */
  readonly chosen: Host
  /** Hosts that the operator also recovers, by mistake. */
  readonly alsoChosen: readonly Host[]
  /** Hosts that the operator forgets to wipe. */
  readonly forgotten: readonly Host[]
  /** Forgotten hosts that the operator does not stop either. */
  readonly leftRunning: readonly Host[]
}

export async function prepareRestore(deployment: Deployment): Promise<Recover> {
  const { world } = deployment
  const backup = await deployment.backUp()
  return async (host) => {
    host.wipe()
    const environment = steadyEnvironment(world.clock, world.random)
    await restoreBackup(backup, { storage: host.disk.open(), environment })
  }
}

async function planRunningLearners(deployment: Deployment): Promise<RecoveryPlan> {
  const chosen = deployment.world.random.pick(deployment.hosts)
  const learners = deployment.addHosts(3)
  await deployment.startAll(learners)
  return { chosen, alsoChosen: [], forgotten: learners, leftRunning: learners }
}

async function planAtRandom(deployment: Deployment): Promise<RecoveryPlan> {
  const { random } = deployment.world
  const learners = deployment.addHosts(random.pick([0, 1, 2, 2, 3]))
  await deployment.startAll(learners)
  const [chosen, ...others] = random.shuffle(deployment.hosts) as [Host, ...Host[]]
  const draw = (chance: number): readonly Host[] => others.filter(() => random.chance(chance))
  const forgotten = random.chance(0.5)
    ? others.filter((host) => learners.includes(host))
    : draw(random.pick([0, 0, 0.3, 0.7]))
  const alsoChosen = draw(random.pick([0, 0, 0.3])).filter((host) => !forgotten.includes(host))
  const leftRunning = random.chance(0.7) ? forgotten : []
  return { chosen, alsoChosen, forgotten, leftRunning }
}

async function recoverFromDisaster(
  deployment: Deployment,
  recover: Recover,
  plan = planAtRandom,
): Promise<void> {
  const { world, founders } = deployment
  const { chosen, alsoChosen, forgotten, leftRunning } = await plan(deployment)
  const others = deployment.hosts.filter((host) => host !== chosen)

  await stop(
    deployment,
    deployment.hosts.filter((host) => !leftRunning.includes(host)),
  )
  for (const host of [chosen, ...alsoChosen]) await recover(host)
  const wiped = others.filter((host) => ![...forgotten, ...alsoChosen].includes(host))
  for (const host of wiped) host.wipe()

  const order = chooseStartOrder(deployment, chosen)
  // Wiped hosts may bootstrap a new cluster if they start before the recovered host.
  const mayBootstrap =
    founders.length > 0 && !founders.includes(chosen.address) && order[0] !== chosen
  if (mayBootstrap) for (const host of wiped) host.mayBootstrapWithout = chosen.address
  await startInOrder(deployment, order)
  checkOriginalDetected(deployment, chosen, leftRunning)

  if (forgotten.length + alsoChosen.length > 0 || mayBootstrap)
    wipeConflictingHosts(deployment, chosen)
  for (const host of wiped) host.mayBootstrapWithout = null
  for (const host of deployment.hosts) host.mayBeRejected = false
  await world.eventually('all serve', async () => {
    if (chosen.warnings.at(-1)?.includes('confirmation of its recovery')) {
      chosen.crash()
      await chosen.recover()
      chosen.start(deployment.options)
    }
    return deployment.hosts.every(({ member }) => member !== null)
  })
  deployment.clusterId = chosen.member?.health().clusterId ?? null
  deployment.voters = Math.max(3, founders.length)
  await deployment.waitUntilHealthy()
  await deployment.retire(deployment.hosts.slice(deployment.voters))
}

/**
 * Stops the hosts one at a time. During a graceful shutdown, the cluster may promote a learner to
 * replace the stopped voter.
 */
async function stop({ world }: Deployment, hosts: readonly Host[]): Promise<void> {
  // Wait until every host has all committed entries, because any host may later be chosen as the
  // recovery source.
  for (const { member } of hosts)
    await world.eventually('a read', async () => {
      const [read] = await Promise.allSettled([member?.node.read()])
      return read.status === 'fulfilled'
    })
  await world.sleepTimeouts(0.5)
  const isGraceful = world.random.chance(0.7)
  for (const host of hosts)
    if (isGraceful) await host.close()
    else host.crash()
}

function chooseStartOrder({ world, hosts }: Deployment, chosen: Host): readonly Host[] {
  const stopped = world.random.shuffle(hosts.filter(({ isUp }) => !isUp))
  return world.random.chance(0.5) ? [...new Set([chosen, ...stopped])] : stopped
}

async function startInOrder(deployment: Deployment, order: readonly Host[]): Promise<void> {
  const { world, hosts } = deployment
  for (const host of hosts) host.mayBeRejected = true
  const spread = world.random.pick([0, 1, 8])
  for (const host of order) {
    host.start(deployment.options)
    await world.sleepTimeouts(spread * world.random.next())
  }
  await world.sleepTimeouts(20)
}

/**
 * A restored member must not start while any member of the original cluster is running. This is
 * stricter than the `one cluster` invariant, which fails only in the rare runs where both clusters have a
 * leader. Detection relies on the original members' probes reaching the initial members.
 */
function checkOriginalDetected(
  { world, founders }: Deployment,
  chosen: Host,
  leftRunning: readonly Host[],
): void {
  if (chosen.member === null || founders.length === 0 || world.plan.loss > 0) return
  const { clusterId } = chosen.member.health()
  const original = leftRunning.find(
    ({ member }) => member && member.health().clusterId !== clusterId,
  )
  if (original !== undefined)
    world.violated(
      'one cluster',
      `${chosen.address} started although ${original.address} is running`,
    )
}

/**
 * Wipes and restarts every host that is in a different cluster from the recovered host, as the
 * startup error message recommends.
 */
function wipeConflictingHosts(deployment: Deployment, chosen: Host): void {
  const { world, hosts } = deployment
  const others = hosts.filter((host) => host !== chosen)
  const lastWarning = chosen.warnings.at(-1) ?? ''
  const isNamed = others.some(({ address }) => lastWarning.includes(address))
  if (chosen.member === null && chosen.errorCode !== 'REMOVED' && !isNamed)
    world.violated('a refusal names a machine', `${chosen.address} says: ${lastWarning}`)
  const strays = others.filter(
    ({ view }) => !view || !chosen.view || !isSameCluster(view, chosen.view),
  )
  for (const host of strays) host.wipe()
  if (chosen.member === null) {
    chosen.crash()
    chosen.start(deployment.options)
  }
  for (const host of strays) host.start(deployment.options)
}
