import { expect, test } from 'vitest'
import { text } from '../support/messages.ts'
import { watchOutcome, World } from '../support/world.ts'

const ELECTION_TICKS = 10

/** Starts the leader a and the learner b, whose disk then writes only when the test lets it. */
async function startLearner(world: World) {
  const { node } = world.at('a')
  const { storage } = await world.start('b', { contacts: [{ id: 'a', address: 'at-a' }] })
  watchOutcome(node.changeMembership([{ type: 'add-learner', peer: { id: 'b', address: 'at-b' } }]))
  await world.tick(3)
  storage.appends.isShut = true
  const write = async (ticks: number) => {
    watchOutcome(node.propose(text('x')))
    await world.settle()
    await world.tick(ticks)
  }
  const storeBatch = async () => {
    storage.appends.open()
    storage.appends.isShut = true
    await world.settle()
  }
  return { node, write, storeBatch, isCaughtUp: () => node.status().peers[0]?.isCaughtUp }
}

test('a learner that lacks one entry is caught up only after a fast round', async () => {
  await using world = await World.of(['a'])
  const { write, storeBatch, isCaughtUp } = await startLearner(world)
  await write(0)
  await write(ELECTION_TICKS)
  await storeBatch()
  expect(isCaughtUp()).toBe(false)
  await write(ELECTION_TICKS - 1)
  await storeBatch()
  expect(isCaughtUp()).toBe(true)
})

test('a learner is not caught up while it lacks an entry for an election timeout', async () => {
  await using world = await World.of(['a'])
  const { write, storeBatch, isCaughtUp } = await startLearner(world)
  await world.tick(2 * ELECTION_TICKS)
  await write(ELECTION_TICKS - 1)
  expect(isCaughtUp()).toBe(true)
  await world.tick()
  expect(isCaughtUp()).toBe(false)
  await storeBatch()
  expect(isCaughtUp()).toBe(true)
})

test('after ten slow rounds, a learner is caught up only while it keeps its pace', async () => {
  await using world = await World.of(['a'])
  const { write, storeBatch, isCaughtUp } = await startLearner(world)
  await write(0)
  for (let round = 0; round < 10; round++) {
    await write(15)
    await storeBatch()
  }
  await world.tick(14)
  expect(isCaughtUp()).toBe(true)
  await world.tick()
  expect(isCaughtUp()).toBe(false)
})

test('an unresponsive learner is not caught up, even if it has every entry', async () => {
  await using world = await World.of(['a'])
  const { isCaughtUp } = await startLearner(world)
  world.isolate('b')
  await world.tick(2 * ELECTION_TICKS + 1)
  expect(isCaughtUp()).toBe(false)
})

test('a learner that lacks the current membership is not caught up', async () => {
  await using world = await World.of(['a'])
  const { node, isCaughtUp } = await startLearner(world)
  watchOutcome(node.changeMembership([{ type: 'add-learner', peer: { id: 'c', address: 'at-c' } }]))
  await world.settle()
  expect(isCaughtUp()).toBe(false)
})

test('an explicit promotion needs only maxPromotionLag', async () => {
  await using world = await World.of(['a'])
  const { node, write } = await startLearner(world)
  await write(ELECTION_TICKS)
  watchOutcome(node.changeMembership([{ type: 'promote-learner', id: 'b' }]))
  await world.settle()
  expect(node.status().membership.voters).toEqual(['a', 'b'])
})
