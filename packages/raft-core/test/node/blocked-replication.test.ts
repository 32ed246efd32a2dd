import { expect, test } from 'vitest'
import { text } from '../support/messages.ts'
import { watchOutcome, World } from '../support/world.ts'

/**
 * Starts a cluster in which the given followers receive the leader's heartbeats but not its latest
 * entry.
 */
async function withBlocked(...ids: readonly string[]): Promise<World> {
  const world = await World.of(['a', 'b', 'c'])
  world.loses = ({ type, from, to }) =>
    type === 'append-entries' && from === 'a' && ids.includes(to)
  watchOutcome(world.at('a').node.propose(text('x')))
  await world.settle()
  return world
}

async function reconnect(world: World): Promise<void> {
  for (const id of ['b', 'c']) world.receiver('a').onUnreachable(id)
  await world.tick(40)
}

test('the leader is replaced if replication to a majority keeps failing', async () => {
  await using world = await withBlocked('b', 'c')
  await reconnect(world)
  await reconnect(world)
  const outcome = watchOutcome(world.at('b').node.propose(text('y')))
  await world.tick()
  expect(outcome.state()).toBe('done')
})

test('the leader does not step down after a single connection loss, even if replication is slow', async () => {
  await using world = await withBlocked('b', 'c')
  await reconnect(world)
  await world.tick(100)
  expect(world.at('a').node.status()).toMatchObject({ role: 'leader', term: 2 })
})

test('the leader does not step down if replication fails only for a minority', async () => {
  await using world = await withBlocked('c')
  for (let i = 0; i < 3; i++) await reconnect(world)
  expect(world.at('a').node.status()).toMatchObject({ role: 'leader', term: 2 })
})

test('the leader does not step down if followers make progress between reconnects', async () => {
  await using world = await withBlocked('b', 'c')
  const { loses } = world
  await reconnect(world)
  world.heal()
  await world.tick(3)
  world.loses = loses
  watchOutcome(world.at('a').node.propose(text('y')))
  await world.tick(40)
  await reconnect(world)
  expect(world.at('a').node.status()).toMatchObject({ role: 'leader', term: 2 })
})
