import { describe, expect, test } from 'vitest'
import { recoverCluster } from '../../src/node/offline/recover-cluster.ts'
import { bootstrapMembership } from '../../src/types.ts'
import { Disk } from '../support/disk.ts'
import {
  appendEntries,
  commands,
  installSnapshot,
  only,
  text,
  voters,
} from '../support/messages.ts'
import { TestStorage, watchOutcome, World } from '../support/world.ts'

const alone = (id: string) => ({ membership: bootstrapMembership([{ id, address: `at-${id}` }]) })

/** Starts separate single-node clusters whose logs have identical terms but different commands. */
async function separateClusters(options = {}): Promise<World> {
  const world = new World()
  for (const id of ['a', 'b']) {
    await world.start(id, { ...alone(id), ...options })
    for (const word of ['first', 'second']) {
      watchOutcome(world.at(id).node.propose(text(`${word} of ${id}`)))
      await world.settle()
    }
  }
  return world
}

describe('cluster id isolation', () => {
  test.each(['add-voter', 'add-learner'] as const)(
    "adding a node from another cluster does not overwrite that node's data (%s)",
    async (type) => {
      await using world = await separateClusters({ foundsWithMajority: type === 'add-voter' })
      const [a, b] = [world.at('a'), world.at('b')]
      const before = [...b.machine.state]
      watchOutcome(a.node.changeMembership([{ type, peer: { id: 'b', address: 'at-b' } }]))
      await world.tick(40)
      watchOutcome(a.node.propose(text('third of a')))
      await world.tick(40)
      expect(b.machine.state).toEqual(before)
      expect(b.node.status()).toMatchObject({ role: 'leader', leader: 'b' })
      expect(a.events.filter((event) => event.type === 'peer-is-foreign')).toHaveLength(1)
    },
  )

  test("another cluster's leader can neither install a snapshot nor place a proposal", async () => {
    await using world = await World.of(['a', 'b', 'c'])
    world.loses = ({ type }) => type === 'propose'
    const proposal = watchOutcome(world.at('b').node.propose(text('x')))
    await world.settle()
    const envelope = { from: 'a', to: 'b', term: 2 }
    const { id } = only(world.sent, 'propose')[0]!
    const batches = [{ node: 'b', id, accepted: 1, first: { term: 2, index: 3 } }]
    const append = appendEntries({ ...envelope, prev: [2, 2], entries: commands(3, 2) })
    await world.deliver({ ...append, clusterId: 1, receipts: { completeFrom: 1, batches } })
    const offer = { ...installSnapshot({ ...envelope, at: [2, 9] }), clusterId: 1 }
    const receiving = world.receiver('b').onSnapshot(offer, async () => expect.unreachable())
    await Promise.all([receiving, world.at('a').node.propose(text('y')), world.settle()])
    expect([world.at('b').machine.state, proposal.state()]).toEqual([['y'], 'waiting'])
  })

  test('adding a node from another cluster fails with a descriptive error', async () => {
    await using world = await separateClusters({ foundsWithMajority: true })
    const peer = { id: 'b', address: 'at-b' }
    const changed = watchOutcome(world.at('a').node.changeMembership([{ type: 'add-voter', peer }]))
    await world.tick(100)
    expect(changed.error()).toMatchObject({
      code: 'OUTCOME_UNKNOWN',
      message: expect.stringContaining('b belongs to another cluster'),
    })
  })

  test('a node from another cluster can join after its storage is wiped', async () => {
    await using world = await separateClusters()
    const peer = { id: 'b', address: 'at-b' }
    const changed = watchOutcome(world.at('a').node.addMember(peer))
    await world.tick(3)
    await world.at('b').node[Symbol.asyncDispose]()
    await world.start('b', { contacts: [{ id: 'a', address: 'at-a' }] })
    await world.tick(20)
    expect(changed.state()).toBe('done')
    expect(world.at('b').machine.state).toEqual(world.at('a').machine.state)
    expect(world.at('a').node.status().peers).toMatchObject([{ id: 'b', foreign: false }])
  })

  test('a node with data from an old cluster does not join a recreated cluster', async () => {
    await using world = await World.of(['a', 'b', 'c'])
    watchOutcome(world.at('a').node.propose(text('acknowledged')))
    await world.settle()
    await world.tick(2)
    world.isolate('c')
    for (const id of ['a', 'b']) {
      await world.at(id).node[Symbol.asyncDispose]()
      await world.start(id, { membership: voters('a', 'b', 'c'), foundsWithMajority: true })
    }
    await world.elect('a')
    world.heal()
    await world.tick(40)
    expect(world.at('c').machine.state).toEqual(['acknowledged'])
    expect(world.at('c').node.status().leader).toBe(null)
    const { peers } = world.at('a').node.status()
    expect(peers.map(({ id, foreign }) => [id, foreign])).toEqual([
      ['b', false],
      ['c', true],
    ])
  })

  test('all members keep the same cluster id across restarts and snapshots', async () => {
    await using world = await World.of(['a', 'b'], { snapshotEntries: 5, keepEntries: 0 })
    for (let n = 0; n < 8; n++) {
      watchOutcome(world.at('a').node.propose(text(`${n}`)))
      await world.settle()
    }
    const peer = { id: 'd', address: 'at-d' }
    await world.start('d', { contacts: [{ id: 'a', address: 'at-a' }] })
    watchOutcome(world.at('a').node.addMember(peer))
    await world.tick(20)
    const { cluster } = world.at('a').storage.disk.owner!
    expect(cluster).toBeGreaterThan(0)
    for (const id of ['a', 'b', 'd'])
      expect(world.at(id).storage.disk.owner).toEqual({ node: id, cluster })
    await world.restart('d')
    await world.elect('d')
    await world.tick(3)
    expect(world.at('a').node.status().leader).toBe('d')
  })

  test("a node stops with an InvariantError if its committed entries conflict with the leader's log", async () => {
    await using world = await World.of(['a', 'b', 'c'])
    watchOutcome(world.at('a').node.propose(text('acknowledged')))
    await world.settle()
    // Simulates an older version that sends no cluster id.
    const append = appendEntries({
      from: 'c',
      to: 'b',
      term: 9,
      prev: [1, 1],
      entries: commands(2, 9),
    })
    await world.deliver(append)
    await expect(world.at('b').node.stopped).resolves.toMatchObject({
      message: expect.stringContaining('conflicts with committed entries'),
    })
  })
})

describe('storage ownership', () => {
  test("a node rejects another node's storage without modifying it", async () => {
    await using world = await World.of(['a', 'b', 'c'])
    const { disk } = world.at('b').storage
    await world.at('b').node[Symbol.asyncDispose]()
    const before = disk.load()
    await expect(world.start('c2', {}, disk)).rejects.toMatchObject({ code: 'WRONG_STORAGE' })
    await expect(world.start('a', {}, disk)).rejects.toThrow('belongs to node b, not to a')
    const recovery = { id: 'a', members: [{ id: 'a', address: 'at-a' }], commitUncertain: true }
    await expect(recoverCluster(new TestStorage(disk), recovery)).rejects.toThrow(
      'belongs to node b',
    )
    expect(disk.load()).toEqual(before)
  })

  test('a node accepts a storage that has no recorded node id', async () => {
    await using world = await World.of(['a', 'b', 'c'])
    const { disk } = world.at('b').storage
    disk.owner = null
    await world.restart('b')
    watchOutcome(world.at('a').node.propose(text('next')))
    await world.tick(3)
    expect(disk.owner).toMatchObject({ node: 'b' })
    expect(new Disk().load().owner).toBe(null)
  })
})
