import type { MemberOptions } from '@coracle/cluster'
import { expect, test } from 'vitest'
import { bootstrap } from '../src/operator/bootstraps.ts'
import { Deployment } from '../src/operator/deployment.ts'
import type { Host } from '../src/operator/host.ts'
import { restartEach } from '../src/operator/rollouts.ts'
import { simulateOperator } from '../src/operator/simulate.ts'
import { World } from '../src/operator/world.ts'

type Script = (deployment: Deployment, leader: Host, followers: readonly Host[]) => Promise<void>

/** Runs a test scenario on a new cluster with a reliable network. */
async function runScript(voters: number, script: Script): Promise<void> {
  const world = new World(1, 0, { meanDelayMs: 1, loss: 0, hasBlackHoles: false })
  const deployment = new Deployment('a', world)
  deployment.voters = voters
  const run = async (): Promise<void> => {
    await bootstrap(deployment)
    await deployment.waitUntilHealthy()
    const leader = deployment.hosts.find(leads)!
    await script(
      deployment,
      leader,
      deployment.hosts.filter((host) => host !== leader),
    )
  }
  expect((await world.run(run(), { seed: 1, plan: world.plan })).violation).toBeNull()
}

function leads({ member }: Host): boolean {
  return member?.node.status().role === 'leader'
}

test('the cluster keeps its quorum when a newly elected leader shuts down', () =>
  runScript(5, async (deployment, leader, [successor, ...others]) => {
    const { world } = deployment
    await deployment.retire(others.slice(0, 2))
    world.spawn(leader.member!.node.transferLeadership(successor!.member!.node.id))
    while (!leads(successor!)) await world.clock.sleep(0.05)
    await deployment.retire([successor!])
    await deployment.call({ mustSucceed: false })
  }))

test('a restarted voter is not demoted when another voter is replaced', () =>
  runScript(3, async (deployment, leader, [restarted, replaced]) => {
    // Clear the initial member list (`founders`), so that voters are demoted as soon as they shut
    // down.
    deployment.founders = []
    await restartEach(deployment, [restarted!])
    // Add a learner, because voters send shutdown notifications only in clusters that have
    // learners.
    const learners = deployment.addHosts(1)
    await deployment.startAll(learners)
    await deployment.retire(learners)
    await restarted!.close()
    // Partition the restarted member from the leader, so that the leader does not detect the
    // restart.
    deployment.world.network.partition(leader.address, restarted!.address)
    deployment.world.clock.after(10, () => deployment.world.network.heal())
    const options: Partial<MemberOptions<number>> = {
      ...deployment.options,
      wrapNetwork: (network) => ({
        attach: (endpoint) =>
          network.attach({ ...endpoint, reply: () => Promise.reject(new Error('busy')) }),
      }),
    }
    deployment.start(restarted!, options)
    await deployment.world.eventually('the member restarted', () => restarted!.member !== null)
    deployment.drop(replaced!)
    await deployment.startAll(deployment.addHosts(1))
    deployment.checkVotersRunning('after the replacement started')
    expect(deployment.membership?.voters).toContain(restarted!.member!.node.id)
  }))

test('an empty read is ignored only in a cluster that bootstrapped without the recovered host', () =>
  runScript(3, async (deployment, leader) => {
    expect(await leader.read()).toEqual([])
    leader.mayBootstrapWithout = leader.address
    expect(await leader.read()).toEqual([])
    leader.mayBootstrapWithout = deployment.nextAddress()
    expect(await leader.read()).toBeNull()
    await deployment.call({ mustSucceed: true })
    expect(await leader.read()).toEqual([1])
  }))

test('the operator simulation is deterministic for a given seed', async () => {
  const run = () => simulateOperator({ seed: 2, traceLines: 100 })
  expect(await run()).toEqual(await run())
})
