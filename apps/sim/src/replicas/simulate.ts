import type { Report } from '../report.ts'
import { Clients } from './clients.ts'
import { disruptBootstrap, injectFaults } from './faults.ts'
import { Fleet } from './fleet.ts'
import type { Host } from './host.ts'
import { Ledger, type LedgerReplica, type Release } from './ledger.ts'
import { ELECTION_MS } from './plan.ts'
import { World } from './world.ts'

/** How long a disrupted bootstrap gets to show that it has a quorum, in election timeouts. */
const QUORUM_TIMEOUTS = 15

/** Runs a cluster of `@coracle/replica` instances with a simulated clock, network and disks. */
export async function simulateReplicas(options: {
  readonly seed: number
  readonly traceLines: number
}): Promise<Report> {
  const { seed, traceLines } = options
  const world = new World(seed, traceLines)
  return await world.run(run(world), { seed, plan: world.plan })
}

interface ScenarioContext {
  readonly world: World
  readonly fleet: Fleet<LedgerReplica>
  readonly ledger: Ledger
}

async function run(world: World): Promise<void> {
  const { plan, clock, random } = world
  const ledger = new Ledger(world)
  const fleet = new Fleet(world, ledger)
  const scene = { world, fleet, ledger }
  for (const host of fleet.hosts) clock.after(random.next() * ELECTION_MS, () => host.start())
  const clients = new Clients(world, fleet, ledger)
  if (plan.scenario === 'bootstrap') {
    await disruptBootstrap(world, fleet)
    clients.start()
    await world.sleepTimeouts(QUORUM_TIMEOUTS)
    // A majority of the disks may be lost. Only a cluster that has served a write has to recover.
    if (world.tally.acknowledged === 0) {
      world.record('liveness: skipped', 'no write was acknowledged')
      return await clients.invariants.finish([])
    }
    await fleet.waitUntilHealthy()
    return await clients.finish()
  }
  clients.start()
  const onFault = ({ address }: Host<LedgerReplica>): void => {
    if (plan.upgrades) ledger.releases.set(address, random.chance(0.8) ? 'v2' : 'v1')
  }
  await injectFaults(world, fleet, onFault)
  await fleet.waitUntilHealthy()
  world.record(`scenario: ${plan.scenario}`, 'begins')
  if (plan.scenario === 'dead voter') killVoter(scene)
  if (plan.scenario === 'divergence') await corruptState(scene)
  if (plan.scenario === 'rolling restart') {
    clients.expectsSuccess = true
    await rollOut(plan.upgrades ? 'v2' : 'v1', scene)
    if (plan.upgrades) await dropPrevious(scene)
  }
  await fleet.waitUntilHealthy()
  await clients.finish()
}

function killVoter({ fleet }: ScenarioContext): void {
  const { leader } = fleet
  leader?.crash()
  fleet.hosts = fleet.hosts.filter((host) => host !== leader)
}

/**
 * Corrupts a follower's state. The leader is excluded because it could spread the corruption
 * through a snapshot.
 */
async function corruptState({ world, fleet, ledger }: ScenarioContext): Promise<void> {
  const host = world.random.pick(fleet.hosts.filter((each) => each !== fleet.leader))
  ledger.faulty.add(host.address)
  await world.eventually('the diverged replica stops', () => ledger.faulty.size === 0)
}

async function rollOut(release: Release, { fleet, ledger }: ScenarioContext): Promise<void> {
  for (const host of fleet.hosts) {
    ledger.releases.set(host.address, release)
    host.restart()
    await fleet.waitUntilHealthy()
  }
}

/** Checks that a new member can join an upgraded cluster without the previous version's code. */
async function dropPrevious({ world, fleet, ledger }: ScenarioContext): Promise<void> {
  await world.eventually('the cluster is upgraded', () =>
    fleet.hosts.every(({ replica }) => replica?.status().version === 2),
  )
  await world.clock.sleep(10 * ELECTION_MS)
  const host = world.random.pick(fleet.hosts)
  host.wipe()
  ledger.releases.set(host.address, 'v2 without v1')
  host.start()
}
