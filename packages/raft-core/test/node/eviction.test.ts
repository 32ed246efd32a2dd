import { expect, test, vi } from 'vitest'
import { text } from '../support/messages.ts'
import { World } from '../support/world.ts'

/** Commits `count` entries that c does not receive. */
async function leaveBehind(world: World, count: number): Promise<void> {
  world.isolate('c')
  const { node } = world.at('a')
  const proposals = Array.from({ length: count }, (_, at) => node.propose(text(`${at}`)))
  await Promise.all([...proposals, world.settle()])
}

test.each([
  { leader: 'a', missed: 1_000, isRead: false },
  { leader: 'b', missed: 250, isRead: false },
  { leader: 'b', missed: 300, isRead: true },
])(
  'leader $leader reads its storage for a follower that has missed $missed entries of leader a: $isRead',
  async ({ leader, missed, isRead }) => {
    await using world = await World.of(['a', 'b', 'c'])
    await leaveBehind(world, missed)
    const reads = vi.spyOn(world.at(leader).storage, 'entries')
    await world.elect(leader)
    world.heal()
    await world.tick(5)
    expect(world.at('c').machine.state).toHaveLength(missed)
    expect(world.at('c').machine.state).toEqual(world.at('a').machine.state)
    expect(reads.mock.calls.length > 0).toBe(isRead)
  },
)

test('a follower that applies slowly keeps its unapplied entries in memory', async () => {
  await using world = await World.of(['a', 'b', 'c'], { maxApplyBytes: 10_000 })
  const { machine, storage } = world.at('b')
  const reads = vi.spyOn(storage, 'entries')
  machine.isAsync = machine.applies.isShut = true
  await leaveBehind(world, 1_000)
  machine.applies.open()
  await world.settle()
  expect(machine.state).toHaveLength(1_000)
  expect(reads).not.toHaveBeenCalled()
})
