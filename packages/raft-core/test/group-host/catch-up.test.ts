import { expect, test, vi } from 'vitest'
import { pass } from '../shared-transport/network.ts'
import { Hosts } from './hosts.ts'

test('a move with members promotes only replicas that the leader reports as caught up', async () => {
  const hosts = await Hosts.startWithRoom('ab', ['a'], 0)
  const { node } = (await hosts.at('a').get('room'))!
  const status = node.status.bind(node)
  const lagging = vi.spyOn(node, 'status').mockImplementation(() => ({
    ...status(),
    peers: status().peers.map((peer) => ({ ...peer, isCaughtUp: false })),
  }))
  const moving = hosts.at('a').move('room', { members: ['a', 'b'] })
  await pass(3_000)
  expect(status().membership.learners).toHaveLength(1)
  lagging.mockRestore()
  await moving
  expect(status().membership.voters).toHaveLength(2)
})
