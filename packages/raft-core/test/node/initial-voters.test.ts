import { describe, expect, test } from 'vitest'
import { decodeMembership, encodeMembership } from '../../src/codec/records.ts'
import type { Message } from '../../src/messages.ts'
import { bootstrapMembership } from '../../src/types.ts'
import { appendEntries, commands, heartbeat, only, text, voters } from '../support/messages.ts'
import { watchOutcome, World } from '../support/world.ts'

const three = { membership: voters('a', 'b', 'c') }
const five = { membership: voters('a', 'b', 'c', 'd', 'e') }
/** Lets a majority bootstrap, as in the server. */
const trusting = { foundsWithMajority: true }
const contacts = three.membership.peers

/** Starts one node for each letter of a key. */
async function start(lists: Record<string, Parameters<World['start']>[1]>): Promise<World> {
  const world = new World()
  for (const [ids, options] of Object.entries(lists))
    for (const id of ids) await world.start(id, options)
  return world
}

function storedVoters(world: World, id: string): string {
  return decodeMembership(world.at(id).storage.disk.entries[0]!.data).voters.join('')
}

async function write(world: World, id: string, command: string): Promise<void> {
  const outcome = watchOutcome(world.at(id).node.propose(text(command)))
  await world.settle()
  expect(outcome.state()).toBe('done')
}

const carriesFirstEntry = (message: Message): boolean =>
  message.type === 'append-entries' && message.prevLog.index === 0

describe('a node that has no entry from a leader', () => {
  test("adopts the leader's initial voters, and warns", async () => {
    await using world = await start({ ab: three, c: five })
    await world.elect('a')
    await write(world, 'c', 'x')
    await world.tick(5)
    expect(storedVoters(world, 'c')).toBe('abc')
    expect(world.at('c').warnings).toEqual([
      expect.stringContaining('its leader, ["a","b","c"], instead of ["a","b","c","d","e"]'),
    ])
  })

  test('keeps its own addresses if only they differ', async () => {
    const proxied = bootstrapMembership(contacts.map(({ id }) => ({ id, address: `proxy-${id}` })))
    await using world = await start({ ab: three, c: { membership: proxied } })
    await world.elect('a')
    await write(world, 'c', 'x')
    await world.tick(5)
    expect(world.at('c').node.status().membership).toEqual(proxied)
    expect(world.at('c').warnings).toEqual([])
  })

  test('acknowledges nothing until the adopted entry is durable', async () => {
    await using world = await start({ ab: three, c: five })
    world.loses = (message) => message.to === 'c' && carriesFirstEntry(message)
    await world.elect('a')
    world.at('c').storage.appends.isShut = true
    world.heal()
    await world.tick(5)
    const matchIndex = () => world.at('a').node.status().peers[1]?.matchIndex
    expect([world.at('c').node.status().lastIndex, matchIndex()]).toEqual([2, 0])
    world.at('c').storage.appends.open()
    await world.settle()
    expect([storedVoters(world, 'c'), matchIndex()]).toEqual(['abc', 2])
  })

  test('adopts them from a later leader after a restart', async () => {
    await using world = await start({ ab: three, c: five })
    world.loses = (message) => message.to === 'c' && carriesFirstEntry(message)
    await world.elect('a')
    await world.restart('c', five)
    await world.restart('b')
    await world.elect('b')
    world.heal()
    await world.tick(5)
    expect(storedVoters(world, 'c')).toBe('abc')
  })

  test('adopts them from a snapshot if the first entry is compacted', async () => {
    await using world = await start({ ab: { ...three, ...trusting, keepEntries: 0 } })
    await world.elect('a')
    await write(world, 'a', 'x')
    await Promise.all([world.at('a').node.snapshot(), world.settle()])
    await world.start('c', five)
    await world.tick(5)
    await world.restart('c')
    expect(world.at('c').machine.state).toEqual(['x'])
    expect(world.at('c').node.status().membership).toEqual(three.membership)
  })

  test('keeps the adopted entry although it took a snapshot of its own', async () => {
    await using world = await start({ ab: three, c: { ...five, keepEntries: 0 } })
    await Promise.all([world.at('c').node.snapshot(), world.settle()])
    await world.elect('a')
    await world.restart('c')
    expect(world.at('c').node.status().membership).toEqual(three.membership)
  })

  test("neither campaigns nor follows another list while it awaits its leader's entry", async () => {
    await using world = await start({ ab: three, c: five, de: five })
    world.loses = (message) => message.to === 'c' && carriesFirstEntry(message)
    await world.elect('a')
    await world.tick(40, ['c'])
    expect(world.at('c').events.filter(({ type }) => type === 'election-started')).toEqual([])
    const other = heartbeat({ from: 'd', to: 'c', term: 9 })
    await world.deliver({ ...other, pendingClusterId: 7, initialVoters: five.membership.voters })
    expect(world.at('c').node.status().term).toBe(2)
  })
})

describe('a node that has acknowledged entries, but does not know that they are committed', () => {
  /** Elects b with the vote of c, and a with the votes of d and e, in the same term. */
  async function twoClusters(): Promise<World> {
    const world = await start({
      ade: { ...five, ...trusting, keepEntries: 0 },
      bc: { ...three, ...trusting },
    })
    const isSmall = (id: string) => id === 'b' || id === 'c'
    world.loses = (message) =>
      isSmall(message.from) !== isSmall(message.to) ||
      (message.to === 'c' && 'commitIndex' in message && message.commitIndex > 1)
    await world.elect('a')
    await world.elect('b')
    await write(world, 'a', 'x')
    expect(world.at('b').node.status().commitIndex).toBe(2)
    expect(world.at('c').node.status()).toMatchObject({ commitIndex: 1, lastIndex: 2 })
    return world
  }

  test.each(['log', 'snapshot'])("rejects the other leader's %s, and both warn", async (kind) => {
    await using world = await twoClusters()
    if (kind === 'snapshot') await Promise.all([world.at('a').node.snapshot(), world.settle()])
    await world.restart('a', trusting)
    await world.elect('a')
    await world.restart('c', trusting)
    const before = world.at('c').storage.disk.load()
    world.isolate('b')
    await world.tick(5)
    expect(world.at('c').storage.disk.load()).toEqual(before)
    expect(world.at('c').warnings).toEqual([
      expect.stringMatching(/its member "a".*\["a","b","c"\] here, and \["a","b","c","d","e"\]/),
    ])
    expect(world.at('a').warnings).toEqual([expect.stringMatching(/its member "c".*voters/)])
  })

  test('rejects a leader that sends no list, if both logs have entries of one term', async () => {
    await using world = await twoClusters()
    const before = world.at('c').storage.disk.load()
    const envelope = { from: 'a', to: 'c', term: 2 }
    const append = appendEntries({ ...envelope, prev: [2, 2], entries: commands(3, 2) })
    for (const message of [heartbeat(envelope), append, heartbeat(envelope)])
      await world.deliver({ ...message, clusterId: 7 })
    await world.tick(1, ['c'])
    expect(world.at('c').storage.disk.load()).toEqual(before)
    expect(world.at('c').warnings).toEqual([expect.stringContaining('rejects its member "a"')])
  })

  test("neither votes for the other cluster's candidate nor adopts its term", async () => {
    await using world = await twoClusters()
    world.isolate('b')
    await world.elect('d')
    expect(world.at('c').storage.disk.hardState).toMatchObject({ term: 2, votedFor: 'b' })
  })
})

test('nodes with different first entries that formed a cluster in an older release keep working', async () => {
  await using world = await World.of(['a', 'b', 'c'])
  await world.at('c').node.close()
  const { disk } = world.at('c').storage
  const entries = disk.entries.with(0, {
    ...disk.entries[0]!,
    data: encodeMembership(five.membership),
  })
  disk.append({ reset: null, entries, hardState: null })
  await world.start('c', {}, disk)
  await world.elect('b')
  await write(world, 'c', 'x')
})

test('a leader sends its initial voters only until the follower has a second entry', async () => {
  await using world = await World.of(['a', 'b', 'c'])
  expect(only(world.sent.splice(0), 'append-entries')[0]?.initialVoters).toEqual(['a', 'b', 'c'])
  await write(world, 'a', 'x')
  await world.tick(5)
  expect(world.sent.filter((message) => 'initialVoters' in message)).toEqual([])
})

describe('initial members that start with only contacts', () => {
  test('vote in the first election, and receive the first entry', async () => {
    await using world = await start({ a: three, bc: { contacts } })
    await world.tick(25)
    await write(world, 'b', 'x')
    expect(['b', 'c'].map((id) => storedVoters(world, id))).toEqual(['abc', 'abc'])
    expect(['a', 'b', 'c'].flatMap((id) => world.at(id).warnings)).toEqual([])
  })

  test('bootstrap when restarted with a membership, and keep their vote', async () => {
    await using world = await start({ a: three, bc: { contacts } })
    world.loses = ({ type }) => type === 'request-vote-reply'
    await world.tick(20)
    await world.at('a').node.close()
    world.isolate('a')
    const { disk } = world.at('b').storage
    const { term } = disk.hardState
    expect([disk.hardState.votedFor, disk.entries]).toEqual(['a', []])
    await world.restart('b', three)
    expect(disk.hardState).toEqual({ term, votedFor: 'a', commitIndex: 1 })
    await world.restart('a')
    world.heal()
    await world.tick(40)
    await write(world, 'c', 'x')
  })

  test('do not bootstrap after a restart if they have heard from a leader', async () => {
    await using world = await start({ ac: { ...three, ...trusting }, b: { contacts } })
    world.loses = ({ type, to }) => to === 'b' && type === 'append-entries'
    await world.elect('a')
    await world.tick(3)
    world.isolate('b')
    await world.restart('b', { membership: voters('b') })
    await world.tick(40, ['b'])
    expect(world.at('b').node.status().role).toBe('follower')
  })
})
