import { LONG } from '@coracle/tooling-vitest/long'
import { expect, test } from 'vitest'
import type { StateMachine } from '../../src/index.ts'
import { text, voters } from '../support/messages.ts'
import { Gate, ListMachine, watchOutcome, World } from '../support/world.ts'

/** A minute is 12 ticks. */
const SLOW_TICKS = { tickMs: 5_000 }
const once = (pattern: RegExp): unknown[] => [expect.stringMatching(pattern)]

function machineWith(overrides: Partial<StateMachine>): ListMachine {
  return Object.assign(new ListMachine(), overrides)
}

async function write(world: World): Promise<void> {
  watchOutcome(world.at('a').node.propose(text('x')))
  await world.settle()
}

async function takeSnapshot(world: World): Promise<void> {
  await write(world)
  await Promise.all([world.at('a').node.snapshot(), world.settle()])
}

test.each(['disk', 'apply'])(
  'a failure of %s is reported once, and ends the leadership',
  async (part) => {
    await using world = await World.of(['a', 'b', 'c'])
    const { node, storage, machine, warnings } = world.at('a')
    const failing = part === 'disk' ? storage.appends : machine
    failing.failure = new Error('broken')
    await write(world)
    await node.close()
    expect(warnings).toEqual(once(/node a has stopped .*broken.*restart/))
    expect(node.status()).toMatchObject({
      role: 'follower',
      leader: null,
      peers: [],
      isStopped: true,
    })
  },
)

test('a late start, elections and restarts cause no warning', async () => {
  await using world = new World()
  const warnings: string[] = []
  const options = {
    ...SLOW_TICKS,
    membership: voters('a', 'b', 'c'),
    onWarning: (message: string) => warnings.push(message),
  }
  await world.start('a', options)
  await world.tick(24)
  for (const id of 'bc') await world.start(id, options)
  for (const id of 'abc') {
    await world.elect(id)
    await write(world)
    await world.restart(id, options)
    await world.tick(25)
  }
  expect(warnings).toEqual([])
})

test.each([
  ['disk', /write to its storage/],
  ['apply', /apply method/],
])('each hang of %s is reported once', async (part, pattern) => {
  await using world = await World.of(['a', 'b', 'c'], SLOW_TICKS)
  const { storage, machine, warnings } = world.at('c')
  machine.isAsync = true
  const gate = part === 'disk' ? storage.appends : machine.applies
  for (const ticks of [15, 50, 50]) {
    gate.isShut = true
    await write(world)
    await world.tick(ticks)
    gate.open()
    await world.tick(2)
    expect(warnings.splice(0)).toEqual(ticks === 15 ? [] : once(pattern))
  }
})

test('a leader whose followers are as slow as itself stays, and warns once', async () => {
  await using world = await World.of(['a', 'b', 'c'], SLOW_TICKS)
  const gates = ['a', 'b', 'c'].map((id) => world.at(id).storage.appends)
  for (const isSlow of [true, true, false, true, true]) {
    for (const gate of gates) gate.isShut = isSlow
    await write(world)
    await world.tick(15)
    for (const gate of gates) gate.open()
    await world.tick(2)
  }
  expect(world.at('a').node.status().role).toBe('leader')
  expect(world.at('a').warnings).toEqual(
    once(/too few other voters are healthy.*disks.*thread pool/),
  )
  expect(world.at('b').warnings).toEqual([])
})

test('a leader warns of slow writes again after five minutes', async () => {
  await using world = await World.of(['a', 'b', 'c'], SLOW_TICKS)
  const gates = ['a', 'b', 'c'].map((id) => world.at(id).storage.appends)
  for (const isSlow of [true, true, false, true, true]) {
    if (!isSlow) world.timeMs += 300_000
    for (const gate of gates) gate.isShut = isSlow
    await write(world)
    await world.tick(15)
    for (const gate of gates) gate.open()
    await world.tick(2)
  }
  expect(world.at('a').warnings).toEqual(Array(2).fill(expect.stringContaining('too few other')))
})

test.each([
  ['entries', ['append-entries'], once(/with heartbeats, but not with entries/)],
  ['all messages', ['append-entries', 'heartbeat'], []],
])('a follower that stops receiving %s causes these warnings', async (_, lostTypes, expected) => {
  await using world = await World.of(['a', 'b', 'c'], { tickMs: 400 })
  for (let tick = 0; tick < 150; tick++) {
    const lost = tick < 35 ? ['append-entries'] : lostTypes
    world.loses = ({ to, type }) => to === 'c' && lost.includes(type)
    if (tick === 0) await write(world)
    world.receiver('a').onUnreachable('c')
    await world.tick()
  }
  expect(world.at('a').warnings).toEqual(expected)
})

test('a follower with a hung disk is not blamed on the network', async () => {
  await using world = await World.of(['a', 'b', 'c'], { tickMs: 400 })
  world.at('c').storage.appends.isShut = true
  await write(world)
  for (let tick = 0; tick < 150; tick++) {
    world.receiver('a').onUnreachable('c')
    await world.tick()
  }
  world.at('c').storage.appends.open()
  expect(world.at('a').warnings).toEqual([])
})

test('writes within the election timeout cause no warning, although a member is down', async () => {
  await using world = await World.of(['a', 'b', 'c'], SLOW_TICKS)
  world.isolate('c')
  await world.tick(25)
  for (let round = 0; round < 3; round++) {
    world.at('a').storage.appends.isShut = true
    await write(world)
    await world.tick(5)
    world.at('a').storage.appends.open()
  }
  expect(world.at('a').warnings).toEqual([])
})

test('a long time without a leader is reported once', async () => {
  await using world = await World.of(['a', 'b', 'c'], SLOW_TICKS)
  world.isolate('c')
  await world.tick(150)
  expect(world.at('c').warnings).toEqual(once(/no leader for 5 minutes/))
})

test('snapshot transfers that keep failing are reported once', LONG, async () => {
  await using world = await World.of(['a', 'b', 'c'], { keepEntries: 0, electionTicks: 3 })
  world.isolate('c')
  await takeSnapshot(world)
  world.abandons = () => 'opened'
  world.heal()
  await world.tick(400)
  expect(world.at('a').warnings).toEqual(once(/send a snapshot to c .*the stream broke/))
})

test('a restore that hangs is reported once', async () => {
  await using world = await World.of(['a'], { ...SLOW_TICKS, keepEntries: 0 })
  await takeSnapshot(world)
  const load = Object.assign(new Gate(), { isShut: true })
  const stateMachine = new ListMachine()
  const restore = stateMachine.restore.bind(stateMachine)
  stateMachine.restore = (chunks) => restore(chunks).then(() => load.pass())
  const contacts = [{ id: 'a', address: 'at-a' }]
  const { warnings } = await world.start('b', { ...SLOW_TICKS, stateMachine, contacts })
  watchOutcome(world.at('a').node.addMember({ id: 'b', address: 'at-b' }))
  await world.tick(130)
  load.open()
  expect(warnings).toEqual(once(/what the restore method is waiting for/))
})

test.each([
  [undefined, /apply method returned no array/],
  [[], /apply method returned an array of length 0 for a batch of 1/],
])('an async apply that returns %j is explained', async (results, pattern) => {
  const stateMachine = machineWith({ apply: async () => results as never })
  await using world = await World.of(['a'], { stateMachine })
  await write(world)
  expect(world.at('a').warnings).toEqual(once(pattern))
})
