import { LONG } from '@coracle/tooling-vitest/long'
import { expect, test } from 'vitest'
import { Clients } from '../src/replicas/clients.ts'
import { Fleet } from '../src/replicas/fleet.ts'
import { Ledger } from '../src/replicas/ledger.ts'
import { BuggyRollout } from '../src/replicas/mistakes.ts'
import { drawBuggyRolloutPlan, ELECTION_MS } from '../src/replicas/plan.ts'
import { simulateReplicas } from '../src/replicas/simulate.ts'
import { World } from '../src/replicas/world.ts'

test('Clients.finish() waits until a removed member has been replaced', LONG, async () => {
  const world = new World(2, 0)
  const ledger = new Ledger(world)
  const fleet = new Fleet(world, ledger)
  fleet.minVoters = 1
  world.network.endFaults()
  const run = async (): Promise<void> => {
    for (const host of fleet.hosts) {
      host.disk.endFaults()
      host.start()
    }
    await fleet.waitUntilHealthy()
    const removed = fleet.hosts.find((host) => host !== fleet.leader)!
    const { id } = removed
    // Block replication so that the member is still lagging when the final check starts.
    for (const host of fleet.hosts) world.network.cut(host.address, removed.address)
    const clients = new Clients(world, fleet, ledger)
    clients.start()
    await world.eventually('a write is acknowledged', () => world.tally.acknowledged > 0)
    const finished = clients.finish()
    await fleet.leader!.replica!.remove(id)
    await world.clock.sleep(3 * ELECTION_MS)
    world.network.heal()
    await finished
    expect(removed.id).not.toBe(id)
  }
  expect((await world.run(run(), { seed: 2, plan: world.plan })).violation).toBeNull()
})

test('the replica simulation is deterministic for a given seed', LONG, async () => {
  const run = () => simulateReplicas({ seed: 2, traceLines: 100 })
  expect(await run()).toEqual(await run())
})

test('the cluster can be recovered after a code change prevents all replicas from starting', async () => {
  // A single member shuts down cleanly and runs the buggy release. It then crashes without a
  // snapshot, so the fixed code has to replay the log.
  const world = new World(1, 0, (random) => {
    const plan = drawBuggyRolloutPlan(random)
    const options = { ...plan.options, snapshotEntries: 0, snapshotAgeMs: 0 }
    return { ...plan, founders: ['a'], options }
  })
  const running = new BuggyRollout(world, 'edited everywhere', 0).run()
  const { violation, coverage } = await world.run(running, { seed: 1, plan: world.plan })
  expect(violation).toBeNull()
  expect(coverage).toHaveProperty(['scenario: recovery from a startup failure'])
})
