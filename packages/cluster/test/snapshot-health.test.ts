import { until } from '@coracle/test-clock'
import { expect, test } from 'vitest'
import { formatMetrics } from '../src/index.ts'
import { findLeader, startFleet } from './machines.ts'
import { COMMAND, counter, start } from './support.ts'

test('health() and the metrics report a failed snapshot until one succeeds', async () => {
  const inner = counter()
  let isBroken = true
  async function* snapshot(): AsyncGenerator<Uint8Array> {
    if (isBroken) throw new Error('cannot open the file')
    yield* inner.snapshot()
  }
  const member = await start({ stateMachine: { ...inner, snapshot } })
  await member.node.propose(COMMAND)
  await expect(member.node.snapshot()).rejects.toMatchObject({ code: 'UNAVAILABLE' })
  await member.node.propose(COMMAND)
  const warnings = [expect.stringContaining('cannot open the file')]
  expect(member.health()).toMatchObject({ isReady: true, warnings })
  expect(formatMetrics(member.health())).toContain('coracle_cluster_warnings 1\n')

  isBroken = false
  await member.node.snapshot()
  expect(member.health().warnings).toEqual([])
  expect(formatMetrics(member.health())).toContain('coracle_cluster_warnings 0\n')
})

test('a slow restore is logged as a restore, and not as a stall', async () => {
  const [a, b, c] = (await startFleet({ keepEntries: 0 })).machines
  await c.member.close()
  const { node } = (await findLeader([a, b])).member
  await node.propose(COMMAND)
  for (const { member } of [a, b]) {
    await member.node.read()
    await member.node.snapshot()
  }

  const inner = counter()
  let resume = (): void => {}
  const slow = new Promise<void>((resolve) => (resume = resolve))
  const restore: typeof inner.restore = (chunks) => slow.then(() => inner.restore(chunks))
  const options = { stateMachine: { ...inner, restore }, keepEntries: 0 }
  const starting = c.start(options)
  const reported = () => c.events.filter(({ type }) => ['restoring', 'stalled'].includes(type))
  await until('it has logged the delay', () => reported().length > 0).finally(resume)
  await starting
  expect(reported()).toMatchObject([{ level: 'info', type: 'restoring' }])
})
