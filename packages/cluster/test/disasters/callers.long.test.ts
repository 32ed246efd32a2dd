/** Tests how members contact each other at startup, and which callers can delay a start. */
import { expect, test } from 'vitest'
import { MAX_CALLERS } from '../../src/protocol/messages.ts'
import { startAll, startFleet } from '../machines.ts'
import { withDns, withReplies, withUnreachable } from '../networks.ts'
import { addressesOf, announcer, crashAll, sleep, startFive } from './support.ts'

test('a member without a leader contacts initial members more often than the bootstrap delay', async () => {
  const { a, b, c, d, e, network } = await startFive()
  let polls = 0
  await d.member.close()
  await d.start({
    network: withReplies(network, (reply, address) => {
      if (address === a.address) polls += 1
      return reply
    }),
  })
  await crashAll([b, c, e])
  await sleep(10_000)
  polls = 0
  await sleep(30_000)
  // Every 1.5 election timeouts. The bootstrap delay is two.
  expect(polls).toBe(20)
})

test.each([1, MAX_CALLERS + 1])(
  '%i callers that never respond to a probe block bootstrap until a restart',
  async (callers) => {
    const { machines, network } = await startFleet()
    const f = machines[5]
    const kill = f.startWaiting({ founders: ['f'] })
    await sleep(10)
    for (const address of addressesOf(callers)) await announcer(network, address, 'f')()
    await sleep(30_000)
    expect(f.warnings).toMatch(/waiting for x0.*where its cluster was seen/)
    await kill()
    await f.start({ founders: ['f'] })
  },
)

test('a removed member in a crash loop does not block the restart of a voter', async () => {
  const { machines, network } = await startFleet({ voters: 5 })
  const [a, b, c, d, e, f] = machines
  await startAll([d, e])
  const learner = { founders: [], join: ['d'] }
  await f.start(learner)
  await sleep(2_000)
  await crashAll([f])
  await a.member.remove(f.member.node.id)
  await sleep(2_000)
  await crashAll([a, b, c])
  const slow = { network: withUnreachable(network, ['b', 'c']) }
  const crashLoop = async (): Promise<void> => {
    for (let starts = 0; starts < 15; starts += 1) {
      await expect(f.start({ ...learner, ...slow })).rejects.toMatchObject({ code: 'REMOVED' })
      await sleep(2_000)
    }
  }
  const looping = crashLoop()
  await sleep(2_300)
  expect(await Promise.race([a.start(slow), looping])).toBeDefined()
  expect(a.warnings).toMatch(/waiting for a reply from f/)
  await looping
})

test('a non-member that makes contact during a slow DNS lookup is probed in the same round', async () => {
  const { machines, network } = await startFleet({ voters: 5 })
  const [a, b, c, d] = machines
  await crashAll([c])
  await d.start()
  await sleep(2_000)
  await crashAll([a, b, d])
  const slow = withDns(network, () => sleep(5_000).then(() => ['a', 'b']))
  const restarted = c.start({ join: ['service'], network: slow })
  await sleep(100)
  await Promise.all([restarted, startAll([a, b, d])])
  expect(c.warnings).not.toMatch(/a reply from d/)
})
