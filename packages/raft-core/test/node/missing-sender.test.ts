import { expect, test } from 'vitest'
import type { TransportHandlers } from '../../src/contracts/transport.ts'
import { voters } from '../support/messages.ts'
import { World } from '../support/world.ts'

test('a node drops messages and snapshots without a sender, and warns once', async () => {
  await using world = new World()
  let handlers!: TransportHandlers
  world.transportTraits = { start: async (given) => void (handlers = given) }
  const membership = voters('a', 'b')
  const { node, warnings } = await world.start('a', { membership })
  const { term } = node.status()
  const header = { from: undefined as never, to: 'a', term: term + 1 }

  handlers.onMessage({ ...header, type: 'heartbeat', commitIndex: 0, round: 1, address: '' })
  await world.settle()
  expect(warnings).toEqual([expect.stringContaining('without a sender')])
  expect(node.status()).toMatchObject({ term, leader: null })

  const meta = { position: { term: 1, index: 5 }, membership, membershipIndex: 1 }
  const offer = { ...header, type: 'install-snapshot', meta } as const
  const receiving = handlers.onSnapshot(offer, () => expect.unreachable())
  await expect(receiving).rejects.toThrow('without a sender')
  expect(warnings).toHaveLength(1)
})
