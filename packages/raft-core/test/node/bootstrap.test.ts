import { describe, expect, test } from 'vitest'
import type { Message } from '../../src/messages.ts'
import { appendEntries, commands, heartbeat, text, voters } from '../support/messages.ts'
import { watchOutcome, World } from '../support/world.ts'

const three = { membership: voters('a', 'b', 'c') }
/** Lets a majority bootstrap, as in the server. */
const trusting = { foundsWithMajority: true }
const peer = (id: string) => ({ id, address: `at-${id}` })
const roles = (world: World, ...ids: string[]) => ids.map((id) => world.at(id).node.status().role)

/** Runs node a alone, writes a command, and restarts the node with three members in its list. */
async function grownList(options = {}): Promise<World> {
  const world = await World.of(['a'], options)
  watchOutcome(world.at('a').node.propose(text('acknowledged')))
  await world.settle()
  await world.restart('a', { ...three, ...options })
  return world
}

async function startNewNodes(world: World, options = {}): Promise<void> {
  for (const id of ['b', 'c']) await world.start(id, { ...three, ...options })
}

describe('new nodes whose list includes a member of an existing cluster', () => {
  test.each([true, false])(
    'do not bootstrap, and both sides warn (preVote: %s)',
    async (preVote) => {
      const options = { preVote, checkQuorum: preVote }
      await using world = await grownList(options)
      const { term } = world.at('a').node.status()
      await startNewNodes(world, options)
      await world.tick(100)
      expect(roles(world, 'a', 'b', 'c')).toEqual(['leader', 'follower', 'follower'])
      expect(world.at('a').node.status().term).toBe(term)
      expect(world.at('a').warnings).toEqual([
        expect.stringMatching(/ignores the membership option .* addMember/),
        expect.stringContaining('rejects "b"'),
        expect.stringContaining('rejects "c"'),
      ])
      expect(world.at('b').warnings).toEqual([expect.stringContaining('already exists at a')])
    },
  )

  test('do not bootstrap after that member stops, even if they restart', async () => {
    await using world = await grownList()
    await startNewNodes(world, trusting)
    world.isolate('a')
    await world.tick(50)
    for (const id of ['b', 'c']) await world.restart(id, { ...three, ...trusting })
    await world.tick(50)
    expect(roles(world, 'b', 'c')).toEqual(['follower', 'follower'])
    expect(world.at('b').warnings).toEqual([expect.stringContaining('does not bootstrap')])
  })

  test.each([true, false])(
    'do not elect a node that missed the member (preVote: %s)',
    async (preVote) => {
      await using world = await grownList()
      await world.start('b', { ...three, ...trusting })
      world.isolate('a')
      await world.start('c', { ...three, ...trusting, preVote })
      await world.tick(60)
      expect(roles(world, 'b', 'c')).not.toContain('leader')
    },
  )

  test('probe again if a probe is lost', async () => {
    await using world = await grownList()
    world.isolate('a')
    await startNewNodes(world, trusting)
    await world.tick(5)
    world.heal()
    await world.tick(1)
    world.isolate('a')
    await world.tick(50)
    expect(roles(world, 'b', 'c')).not.toContain('leader')
  })

  test('wait for a connected member that is slow to reply, but not indefinitely', async () => {
    await using world = await grownList()
    world.isolate('a')
    await startNewNodes(world, trusting)
    for (const id of ['b', 'c']) world.receiver(id).onUp?.('a')
    await world.tick(39)
    expect(roles(world, 'b', 'c')).toEqual(['follower', 'follower'])
    await world.tick(40)
    expect(roles(world, 'b', 'c')).toContain('leader')
  })

  test('wait for a member that is still connecting, unless it is down', async () => {
    await using world = await grownList()
    world.isolate('a')
    world.transportTraits = { reportsPeerStatus: true }
    await startNewNodes(world, trusting)
    await world.tick(19)
    expect(roles(world, 'b', 'c')).toEqual(['follower', 'follower'])
    for (const id of ['b', 'c']) world.receiver(id).onDown?.('a')
    await world.tick(20)
    expect(roles(world, 'b', 'c')).toContain('leader')
  })

  test('warn if a majority that missed the member bootstraps', async () => {
    const five = { membership: voters('a', 'b', 'c', 'd', 'e'), ...trusting }
    await using world = await grownList()
    await world.start('b', five)
    await world.tick(1)
    world.isolate('a')
    for (const id of ['c', 'd', 'e']) await world.start(id, five)
    await world.tick(60)
    expect(world.at('b').warnings.at(-1)).toContain('has joined a new cluster')
  })

  test('bootstrap once that member has been erased', async () => {
    await using world = await grownList()
    await startNewNodes(world)
    await world.at('a').node.close()
    await world.start('a', three)
    await world.tick(80)
    expect(roles(world, 'a', 'b', 'c')).toContain('leader')
  })

  test('do not warn about joining a new cluster once that member has been erased', async () => {
    await using world = await grownList()
    await startNewNodes(world)
    await world.tick(1)
    await world.at('a').node.close()
    await world.start('a', three)
    await world.tick(80)
    expect(world.at('b').node.status().leader).not.toBeNull()
    expect(world.at('b').warnings.join()).not.toContain('has joined a new cluster')
  })

  test('warn again if that member is erased, and then returns with its data', async () => {
    const five = { membership: voters('a', 'b', 'c', 'd', 'e') }
    await using world = await grownList()
    const { disk } = world.at('a').storage
    const { warnings } = await world.start('b', five)
    for (const next of [undefined, disk]) {
      await world.tick(25)
      await world.at('a').node.close()
      await world.start('a', five, next)
    }
    await world.tick(45)
    expect(warnings).toEqual(Array(2).fill(expect.stringContaining('already exists at a')))
  })

  test('bootstrap after a restart once every initial member is empty', async () => {
    await using world = await grownList()
    await startNewNodes(world)
    await world.at('a').node.close()
    for (const id of ['b', 'c']) await world.restart(id, three)
    await world.start('a', three)
    await world.tick(80)
    expect(roles(world, 'a', 'b', 'c')).toContain('leader')
  })

  test("can be added with addMember, and then have the leader's first entry", async () => {
    await using world = await grownList()
    await startNewNodes(world)
    for (const id of ['b', 'c']) {
      const added = watchOutcome(world.at('a').node.addMember(peer(id)))
      await world.tick(5)
      expect(added.value()?.voters).toContain(id)
      expect(world.at(id).machine.state).toEqual(['acknowledged'])
      expect(world.at(id).storage.disk.entries).toEqual(world.at('a').storage.disk.entries)
    }
  })
})

test('an erased majority does not bootstrap next to a surviving member', async () => {
  await using world = await World.of(['a', 'b', 'c'])
  watchOutcome(world.at('a').node.propose(text('acknowledged')))
  await world.tick(2)
  for (const id of ['b', 'c']) await world.at(id).node.close()
  await world.restart('a', trusting)
  await startNewNodes(world, trusting)
  await world.tick(50, ['b', 'c'])
  await world.tick(30)
  expect(world.at('b').machine.state).toEqual(['acknowledged'])
})

test('a node persists that its cluster id is committed, even without further writes', async () => {
  await using world = await World.of(['a', 'b', 'c'])
  await world.tick(1)
  expect(world.at('b').storage.disk.hardState.commitIndex).toBe(2)
})

test('an initial member that starts late joins without a warning', async () => {
  await using world = new World()
  for (const id of ['a', 'b']) await world.start(id, three)
  await world.tick(40)
  await world.start('c', three)
  await world.tick(40)
  expect(world.at('c').node.status().commitIndex).toBe(2)
  expect(['a', 'b', 'c'].flatMap((id) => world.at(id).warnings)).toEqual([])
})

describe('a node with data, contacted by a cluster that bootstrapped without it', () => {
  test('keeps its data and its leadership, and both sides warn', async () => {
    await using world = await grownList()
    world.isolate('a')
    await startNewNodes(world, trusting)
    await world.tick(40)
    world.heal()
    await world.tick(5)
    const leader = world.at('b').node.status().leader!
    expect(world.at('a').node.status().role).toBe('leader')
    expect(world.at('a').warnings.at(-1)).toContain(`rejects "${leader}"`)
    expect(world.at(leader).warnings).toEqual([expect.stringContaining('rejects its member "a"')])
  })

  const first = { to: 'a', term: 9, prev: [1, 1], entries: commands(2, 9) } as const
  test.each<[string, Message]>([
    ['entries from a member', { ...appendEntries({ ...first, from: 'b' }), pendingClusterId: 7 }],
    ['a heartbeat', { ...heartbeat({ from: 'b', to: 'a', term: 9 }), pendingClusterId: 7 }],
    ['entries from a non-member of an older release', appendEntries({ ...first, from: 'x' })],
  ])('rejects %s before that cluster has committed its id', async (_, message) => {
    await using world = await World.of(['a', 'b', 'c'])
    const before = world.at('a').node.status()
    await world.deliver(message)
    expect(world.at('a').node.status()).toEqual(before)
  })

  test('a leader sends its id before committing it', async () => {
    await using world = await World.of(['a', 'b', 'c'])
    const pendingClusterId = world.at('a').storage.disk.owner?.cluster
    expect(world.sent.find(({ type }) => type === 'append-entries')).toMatchObject({
      pendingClusterId,
    })
  })

  test("does not send a member's messages to the other cluster", async () => {
    await using world = await World.of(['a', 'b', 'c'])
    const message = heartbeat({ from: 'a', to: 'b', term: 2, address: 'staging' })
    await world.deliver({ ...message, clusterId: 7 })
    expect(world.peers.get('b')).toContainEqual(peer('a'))
  })

  test('is not told to stop because the other cluster once removed its id', async () => {
    await using world = await World.of(['a', 'b', 'c'])
    watchOutcome(world.at('a').node.changeMembership([{ type: 'remove', id: 'c' }]))
    await world.tick(30)
    const sent = world.sent.length
    await world.deliver({ ...heartbeat({ from: 'c', to: 'a', term: 2 }), clusterId: 7 })
    expect(world.at('a').events.slice(-1)).toMatchObject([{ message: 'other-cluster' }])
    expect(world.sent.slice(sent).map(({ type }) => type)).not.toContain('removed')
  })
})

test('a node that sent only pre-votes is untrusted until it is added', async () => {
  await using world = await World.of(['a', 'b', 'c'])
  await world.start('d', { membership: voters('a', 'b', 'c', 'd') })
  expect(world.untrusted.get('b')).toEqual(['d'])
  watchOutcome(world.at('a').node.addMember(peer('d')))
  await world.tick(5)
  expect(world.untrusted.get('b')).toEqual([])
})

test('a blocked node warns once, and not immediately', async () => {
  await using world = await grownList()
  const { warnings } = await world.start('b', three)
  await world.tick(10)
  expect(warnings).toEqual([])
  await world.tick(40)
  expect(warnings).toEqual([expect.stringContaining('does not bootstrap a new cluster')])
})

test('a node that is added to the cluster that blocked it warns only about its list', async () => {
  await using world = await grownList()
  const { warnings } = await world.start('b', three)
  await world.tick(2)
  watchOutcome(world.at('a').node.addMember(peer('b')))
  await world.tick(25)
  expect(warnings).toEqual([expect.stringContaining('adopts the initial voters')])
})
