import { expect, test, vi } from 'vitest'
import { World } from '../support/world.ts'

const isRunningAt = async (address: string) => address === 'at-a'

test.each([{}, { address: 'new-a' }])(
  'a copy of a running member contacts no peer (%o)',
  async (options) => {
    await using world = await World.of(['a', 'b', 'c'])
    world.transportTraits = { isRunningAt }
    const setPeers = vi.spyOn(world.peers, 'set')
    await expect(world.restart('a', options)).rejects.toMatchObject({
      code: 'WRONG_STORAGE',
      runningAt: 'at-a',
    })
    expect(setPeers).not.toHaveBeenCalled()
    await world.restart('b')
    expect(setPeers).toHaveBeenCalled()
  },
)

test('a copy of a member without peers starts, because it cannot affect the original', async () => {
  await using world = await World.of(['a'])
  world.transportTraits = { isRunningAt }
  const { node } = await world.restart('a')
  expect(node.status().membership.voters).toEqual(['a'])
})
