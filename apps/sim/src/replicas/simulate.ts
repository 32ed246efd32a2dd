import type { Report } from '../report.ts'
import { Clients } from './clients.ts'
import { disturbFounding, injectFaults } from './faults.ts'
import { Fleet } from './fleet.ts'
import type { Release } from './ledger.ts'
import { ELECTION_MS } from './plan.ts'
import { World } from './world.ts'

/** Runs real replicas, from empty disks on, with the simulator's clock, network and disks. */
export async function simulateReplicas(options: {
  readonly seed: number
  readonly traceLines: number
}): Promise<Report> {
  const { seed, traceLines } = options
  const world = new World(seed, traceLines)
  return await world.run(run(world, new Fleet(world)), { seed, plan: world.plan })
}

async function run(world: World, fleet: Fleet): Promise<void> {
  const { plan, clock, random } = world
  for (const host of fleet.hosts) clock.after(random.next() * ELECTION_MS, () => host.start())
  if (plan.scenario === 'founding') return await disturbFounding(world, fleet)
  const clients = new Clients(world, fleet)
  await injectFaults(world, fleet)
  await fleet.whole()
  world.record(`scenario: ${plan.scenario}`, 'begins')
  if (plan.scenario === 'dead voter') killVoter(fleet)
  if (plan.scenario === 'divergence') await corruptState(world, fleet)
  if (plan.scenario === 'rolling restart') {
    clients.expectsSuccess = true
    await rollOut(plan.upgrades ? 'v2' : 'v1', fleet)
    if (plan.upgrades) await dropPrevious(world, fleet)
  }
  await fleet.whole()
  await clients.finish()
}

function killVoter(fleet: Fleet): void {
  const { leader } = fleet
  leader?.crash()
  fleet.hosts = fleet.hosts.filter((host) => host !== leader)
}

/** On a follower: a leader could pass its state on in a snapshot. */
async function corruptState(world: World, fleet: Fleet): Promise<void> {
  const host = world.random.pick(fleet.hosts.filter((each) => each !== fleet.leader))
  host.hasDiverged = true
  await world.eventually('the diverged replica stops', () => !host.hasDiverged)
}

async function rollOut(release: Release, fleet: Fleet): Promise<void> {
  for (const host of fleet.hosts) {
    host.release = release
    host.restart()
    await fleet.whole()
  }
}

/** After an upgrade, a newcomer must not need the previous version. */
async function dropPrevious(world: World, fleet: Fleet): Promise<void> {
  await world.eventually('the cluster is upgraded', () =>
    fleet.hosts.every(({ replica }) => replica?.status().version === 2),
  )
  await world.clock.sleep(10 * ELECTION_MS)
  const host = world.random.pick(fleet.hosts)
  host.loseDisk()
  host.release = 'v2 without v1'
  host.start()
}
