import { expect, test } from 'vitest'
import { text } from '../support/messages.ts'
import { Gate, ListMachine, watchOutcome, World } from '../support/world.ts'

const ELECTION_TICKS = 10

/** Starts the leader a and the learner b, whose acknowledgements then arrive only when the test lets them. */
async function startLearner(world: World) {
  const { node } = world.at('a')
  await world.start('b', { contacts: [{ id: 'a', address: 'at-a' }] })
  watchOutcome(node.changeMembership([{ type: 'add-learner', peer: { id: 'b', address: 'at-b' } }]))
  await world.tick(3)
  world.loses = ({ type }) => type === 'append-entries-reply'
  const write = async (ticks: number) => {
    watchOutcome(node.propose(text('x')))
    await world.settle()
    await world.tick(ticks)
  }
  const acknowledgeEntry = async () => {
    const reply = world.sent.findLast((message) => message.type === 'append-entries-reply')!
    await world.deliver({ ...reply, index: node.status().peers[0]!.matchIndex + 1 })
  }
  return { node, write, acknowledgeEntry, isCaughtUp: () => node.status().peers[0]?.isCaughtUp }
}

test('a learner that lacks one entry is caught up only after a fast round', async () => {
  await using world = await World.of(['a'])
  const { write, acknowledgeEntry, isCaughtUp } = await startLearner(world)
  await write(0)
  await write(ELECTION_TICKS)
  await acknowledgeEntry()
  expect(isCaughtUp()).toBe(false)
  await write(ELECTION_TICKS - 1)
  await acknowledgeEntry()
  expect(isCaughtUp()).toBe(true)
})

test('a learner is not caught up while it lacks an entry for an election timeout', async () => {
  await using world = await World.of(['a'])
  const { write, acknowledgeEntry, isCaughtUp } = await startLearner(world)
  await world.tick(2 * ELECTION_TICKS)
  await write(ELECTION_TICKS - 1)
  expect(isCaughtUp()).toBe(true)
  await world.tick()
  expect(isCaughtUp()).toBe(false)
  await acknowledgeEntry()
  expect(isCaughtUp()).toBe(true)
})

test('progress within a round does not restart its timer', async () => {
  await using world = await World.of(['a'])
  const { write, acknowledgeEntry, isCaughtUp } = await startLearner(world)
  for (let count = 0; count < 4; count++) await write(0)
  // This starts a round with the other three entries.
  await acknowledgeEntry()
  for (const expected of [true, false]) {
    await world.tick(ELECTION_TICKS / 2)
    await acknowledgeEntry()
    expect(isCaughtUp()).toBe(expected)
  }
})

test('after ten slow rounds, a learner is caught up only while it keeps its pace', async () => {
  await using world = await World.of(['a'])
  const { write, acknowledgeEntry, isCaughtUp } = await startLearner(world)
  await write(0)
  for (let round = 0; round < 10; round++) {
    await write(15)
    await acknowledgeEntry()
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

test('a short round suffices for a promotion, however many entries are in flight', async () => {
  await using world = await World.of(['a'], { maxPromotionLag: 1 })
  const { node, write, acknowledgeEntry } = await startLearner(world)
  await write(0)
  watchOutcome(node.addMember({ id: 'b', address: 'at-b' }))
  for (let count = 0; count < 5; count++) await write(0)
  await acknowledgeEntry()
  expect(node.status().membership.voters).toEqual(['a', 'b'])
})

test('slow rounds do not suffice beyond maxPromotionLag', async () => {
  await using world = await World.of(['a'], { maxPromotionLag: 0 })
  const { write, acknowledgeEntry, isCaughtUp } = await startLearner(world)
  await write(0)
  for (let round = 0; round < 10; round++) {
    await write(15)
    await acknowledgeEntry()
  }
  expect(isCaughtUp()).toBe(false)
})

test('a fast round suffices beyond maxPromotionLag, even after a slow round', async () => {
  await using world = await World.of(['a'], { maxPromotionLag: 0 })
  const { write, acknowledgeEntry, isCaughtUp } = await startLearner(world)
  await write(0)
  for (const ticks of [ELECTION_TICKS, 0]) {
    await write(ticks)
    await acknowledgeEntry()
  }
  expect(isCaughtUp()).toBe(true)
})

test('a learner is caught up directly after a slow write', async () => {
  await using world = await World.of(['a'])
  const { write, isCaughtUp } = await startLearner(world)
  world.heal()
  world.at('b').storage.appends.isShut = true
  await write(ELECTION_TICKS + 1)
  world.at('b').storage.appends.open()
  await world.tick(2)
  expect(isCaughtUp()).toBe(true)
})

test.each([
  ['succeeds', null, ['a', 'b']],
  ['fails', new Error('the database is full'), ['a']],
])('a learner is not promoted during a snapshot load that %s', async (_, failure, voters) => {
  await using world = await World.of(['a'], { keepEntries: 0 })
  const { node } = world.at('a')
  watchOutcome(node.snapshot())
  const load = Object.assign(new Gate(), { isShut: true, failure })
  const stateMachine = new ListMachine()
  const restore = stateMachine.restore.bind(stateMachine)
  stateMachine.restore = (chunks) => restore(chunks).then(() => load.pass())
  await world.start('b', { stateMachine, contacts: [{ id: 'a', address: 'at-a' }] })
  watchOutcome(node.addMember({ id: 'b', address: 'at-b' }))
  await world.tick(3 * ELECTION_TICKS)
  const duringLoad = node.status().membership.voters
  load.open()
  await world.tick(3)
  expect([duringLoad, node.status().membership.voters]).toEqual([['a'], voters])
})

test('a learner is not promoted until it has applied the log', async () => {
  await using world = await World.of(['a'])
  const { node } = world.at('a')
  watchOutcome(node.propose(text('x')))
  const stateMachine = new ListMachine()
  stateMachine.isAsync = stateMachine.applies.isShut = true
  await world.start('b', { stateMachine, contacts: [{ id: 'a', address: 'at-a' }] })
  watchOutcome(node.addMember({ id: 'b', address: 'at-b' }))
  await world.tick(5)
  const duringApply = node.status().membership.voters
  stateMachine.applies.open()
  await world.tick(3)
  expect([duringApply, node.status().membership.voters]).toEqual([['a'], ['a', 'b']])
})

test.each(['learner', 'voter'])('a %s that reports being busy is caught up', async (part) => {
  await using world = await World.of(['a'])
  const { node, isCaughtUp } = await startLearner(world)
  world.heal()
  if (part === 'voter') watchOutcome(node.addMember({ id: 'b', address: 'at-b' }))
  await world.tick(3)
  const reply = world.sent.findLast((message) => message.type === 'heartbeat-reply')!
  await world.deliver({ ...reply, priority: 0 })
  expect(node.status().peers).toMatchObject([{ part }])
  expect(isCaughtUp()).toBe(true)
})
