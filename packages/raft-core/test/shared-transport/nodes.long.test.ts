import { expect, test } from 'vitest'
import { COMMAND, counter, createCluster, throttle } from './group-cluster.ts'
import { pass } from './network.ts'

test('a transfer resumes after it has waited for many others', async () => {
  const { a, c, events, startGroup } = createCluster({}, throttle)
  const groups = Array.from({ length: 16 }, (_, at) => `${at}`)
  const options = () => ({ stateMachine: counter(70), keepEntries: 0 })
  for (const group of groups) {
    await startGroup(group, options)
    await c.stop(group)
    await a.node(group).propose(COMMAND)
    await a.node(group).snapshot()
  }
  for (const group of groups) await c.start(group, options())
  // Each transfer takes 7 s.
  await pass(16 * 7_000 + 20_000)
  expect(events.filter(({ type }) => type === 'snapshot-installed')).toHaveLength(16)
})
