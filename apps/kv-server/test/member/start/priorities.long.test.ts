/** Tests `--leader-priority` with real server processes. */
import { until } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { SHORT_TIMEOUTS, startCluster } from '../../support/members.ts'

test('leadership moves to the available member with the highest priority', async () => {
  const priorities = [0, 1, 2]
  await using cluster = await startCluster({
    flags: SHORT_TIMEOUTS,
    options: (memberIndex) => ({ flags: [`--leader-priority=${priorities[memberIndex]}`] }),
  })
  const [arbiter, second, preferred] = cluster.members
  await until('the preferred member leads', async () => (await cluster.leader()) === preferred)
  const metrics = await (await fetch(`${preferred!.url}/metrics`)).text()
  expect(metrics).toMatch(/^coracle_leader_priority 2$/m)
  await preferred!.stop()
  expect(await cluster.leader()).toBe(second)

  preferred!.start({ flags: ['--leader-priority=2'] })
  await preferred!.ready()
  let writes = 0
  for (let isBack = false; !isBack; writes += 3) {
    await Promise.all(cluster.members.map(({ client }) => client.put('count', '')))
    const { leader, memberId } = await preferred!.client.status()
    isBack = leader === memberId
  }
  expect((await arbiter!.client.get('count'))?.version).toBe(writes)
  expect(second!.log.map(({ msg }) => msg)).toContain('transferring leadership')
})
