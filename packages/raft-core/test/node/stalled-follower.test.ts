import { expect, test } from 'vitest'
import type { RaftEvent } from '../../src/logging/trace.ts'
import { text } from '../support/messages.ts'
import { watchOutcome, World } from '../support/world.ts'

const STALL_TICKS = 300

async function write(world: World, commands: number): Promise<void> {
  for (let i = 0; i < commands; i++) watchOutcome(world.at('a').node.propose(text('0123456789')))
  await world.tick()
}

/** Starts a cluster in which follower c has just reconnected and needs a snapshot. */
async function withLaggingFollower(): Promise<World> {
  const options = { snapshotEntries: 5, snapshotBytes: 500, keepEntries: 0 }
  const world = await World.of(['a', 'b', 'c'], options)
  world.isolate('c')
  await write(world, 12)
  world.heal()
  return world
}

function countRetained(world: World): number {
  const { snapshotIndex, firstIndex } = world.at('a').node.status()
  return snapshotIndex + 1 - firstIndex
}

const eventsOf = (world: World, wanted: RaftEvent['type']) =>
  world.at('a').events.filter(({ type }) => type === wanted)

test('the leader limits how much log it keeps for a follower that is receiving a snapshot', async () => {
  await using world = await withLaggingFollower()
  world.at('c').storage.snapshotWrites.isShut = true
  await world.tick(5)
  await write(world, 90)
  expect(countRetained(world)).toBe(90)
  await write(world, 20)
  await world.tick()
  expect(countRetained(world)).toBe(0)
  expect(eventsOf(world, 'peer-fell-behind')).toMatchObject([{ peer: 'c', limitBytes: 1_000 }])
  expect(world.at('a').warnings).toEqual([expect.stringContaining('faster than c can catch up')])
  world.at('c').storage.snapshotWrites.open()
  await world.tick(5)
  expect(world.at('c').machine.state).toHaveLength(122)
})

test('the leader retains its log after a snapshot transfer until the follower catches up', async () => {
  await using world = await withLaggingFollower()
  world.at('c').storage.snapshotWrites.isShut = true
  await world.tick(5)
  await write(world, 20)
  world.loses = ({ type, to }) => type === 'append-entries' && to === 'c'
  world.at('c').storage.snapshotWrites.open()
  await world.tick(3)
  await write(world, 20)
  world.heal()
  await world.tick(5)
  expect(world.at('c').machine.state).toHaveLength(52)
  expect([world.streams.length, countRetained(world)]).toEqual([1, 0])
})

test('the leader aborts a stalled snapshot transfer and retries with a longer timeout', async () => {
  await using world = await withLaggingFollower()
  world.stalls = () => true
  await world.tick(5)
  await write(world, 20)
  await world.tick(STALL_TICKS)
  expect(eventsOf(world, 'snapshot-send-failed')).toMatchObject([
    { peer: 'c', cause: { message: expect.stringContaining('no progress for 30000 ms') } },
  ])
  expect([world.streams.length, countRetained(world)]).toEqual([1, 0])
  await world.tick(2 * STALL_TICKS)
  expect(world.streams).toHaveLength(2)
  world.stalls = () => false
  await world.tick(40)
  expect(world.at('c').machine.state).toHaveLength(32)
})

test('failed snapshot transfers are retried with exponential backoff', async () => {
  await using world = await withLaggingFollower()
  world.abandons = () => 'opened'
  await world.tick(200)
  expect(world.streams).toHaveLength(8)
})

test('a follower with a hung disk limits the number of queued snapshot transfers', async () => {
  await using world = await withLaggingFollower()
  world.at('c').storage.snapshotWrites.isShut = true
  await world.tick(5)
  const offers = Array.from({ length: 4 }, () =>
    watchOutcome(world.receiver('c').onSnapshot(world.streams[0]!, () => new Promise(() => {}))),
  )
  await world.settle()
  expect(offers.map(({ state }) => state())).toEqual(['waiting', 'waiting', 'waiting', 'failed'])
})

test('the leader does not replace its snapshot while opening it for a transfer', async () => {
  await using world = await withLaggingFollower()
  const { node, storage } = world.at('a')
  const { snapshotIndex } = node.status()
  storage.snapshotReads.isShut = true
  await world.tick(4)
  await write(world, 20)
  expect(node.status().snapshotIndex).toBe(snapshotIndex)
  await world.tick(20)
  expect(node.status().snapshotIndex).toBeGreaterThan(snapshotIndex)
})

test('a learner removed during a partition learns of its removal when it reconnects', async () => {
  await using world = await World.of(['a', 'b', 'c'])
  const { node } = world.at('a')
  watchOutcome(node.changeMembership([{ type: 'demote-voter', id: 'c' }]))
  await world.tick(2)
  world.isolate('c')
  watchOutcome(node.changeMembership([{ type: 'remove', id: 'c' }]))
  await world.tick(20)
  expect(world.at('c').node.status()).toMatchObject({ role: 'follower', leader: null })
  world.heal()
  await world.tick(20)
  expect(world.at('c').node.status().removed).toBe(true)
  expect(node.status()).toMatchObject({ role: 'leader', term: 2 })
})
