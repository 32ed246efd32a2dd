import { describe, expect, test } from 'vitest'
import { recoverCluster } from '../../src/node/offline/recover-cluster.ts'
import { wrapStorage } from '../../src/wrap.ts'
import { Disk } from '../support/disk.ts'
import { DurableListMachine, type StateDisk } from '../support/durable-machine.ts'
import { text, voters } from '../support/messages.ts'
import { ListMachine, TestStorage, watchOutcome, World } from '../support/world.ts'

/** Runs a new single-node cluster, takes a snapshot after its writes, and stops it. */
async function runCluster(world: World, { id = 'a', writes = 3, restarts = 0 } = {}) {
  const state: StateDisk = { snapshot: null }
  const options = () => ({ membership: voters(id), stateMachine: new DurableListMachine(state) })
  await world.start(id, options())
  for (let n = 0; n < restarts; n++) await world.restart(id, options())
  const { node, storage } = world.at(id)
  for (let n = 0; n < writes; n++) watchOutcome(node.propose(text(`${n}`)))
  await world.settle()
  watchOutcome(node.snapshot())
  await world.settle()
  watchOutcome(node.propose(text('last')))
  await world.settle()
  await node.close()
  return { log: storage.disk, state }
}

/** Returns the state as an older release would have stored it. */
function withoutClusterId({ snapshot }: StateDisk): StateDisk {
  const { position, membership, membershipIndex } = snapshot!.meta
  return { snapshot: { ...snapshot!, meta: { position, membership, membershipIndex } } }
}

async function expectRejected(world: World, log: Disk, state: StateDisk): Promise<void> {
  const before = structuredClone([log.load(), state])
  const options = { membership: voters('a'), stateMachine: new DurableListMachine(state) }
  await expect(world.start('a', options, log)).rejects.toMatchObject({ code: 'WRONG_STORAGE' })
  expect([log.load(), state]).toEqual(before)
}

describe('startup fails and changes nothing if a durable state', () => {
  test('has lost its log', async () => {
    await using world = new World()
    await expectRejected(world, new Disk(), (await runCluster(world)).state)
  })

  test('has lost its log before the first regular snapshot', async () => {
    await using world = new World()
    const state: StateDisk = { snapshot: null }
    const stateMachine = Object.assign(new DurableListMachine(state), {
      needsInitialSnapshot: true,
    })
    await world.start('a', { membership: voters('a'), stateMachine })
    await world.at('a').node.close()
    await expectRejected(world, new Disk(), state)
  })

  test.each([1, 3, 20])('comes from another cluster that made %i writes', async (writes) => {
    await using world = new World()
    const { log } = await runCluster(world)
    await expectRejected(world, log, (await runCluster(world, { writes })).state)
  })

  test.each([
    ['other members', {}, { id: 'x' }],
    ['another term at a committed index', { writes: 9 }, { restarts: 1 }],
    ['a later index in an earlier term', { restarts: 1 }, { writes: 20 }],
  ])('has no cluster id, but has %s', async (_, own, other) => {
    await using world = new World()
    const { log } = await runCluster(world, own)
    await expectRejected(world, log, withoutClusterId((await runCluster(world, other)).state))
  })
})

test('a state without a cluster id starts with its own log', async () => {
  await using world = new World()
  const { log, state } = await runCluster(world)
  const stateMachine = new DurableListMachine(withoutClusterId(state))
  await world.start('a', { stateMachine }, log)
  expect(stateMachine.state).toEqual(['0', '1', '2', 'last'])
})

test.for([
  [
    'warns if the state has no cluster id',
    withoutClusterId,
    [expect.stringContaining('clusterId')],
  ],
  ['does not warn if the state has a cluster id', (state: StateDisk) => state, []],
] as const)('a node %s', async ([, change, expected]) => {
  await using world = new World()
  const { log, state } = await runCluster(world)
  const stateMachine = new DurableListMachine(change(state))
  expect((await world.start('a', { stateMachine }, log)).warnings).toEqual(expected)
})

test('a node warns if its storage does not record an owner', async () => {
  await using world = new World()
  const inner = new TestStorage(new Disk())
  const storage = wrapStorage(inner, {
    async load() {
      const { owner: _, ...stored } = await inner.load()
      return stored
    },
  })
  const { warnings } = await world.start('a', { membership: voters('a'), storage })
  expect(warnings).toEqual([expect.stringContaining('does not return owner')])
})

test("recoverCluster rejects another cluster's state", async () => {
  await using world = new World()
  const { log } = await runCluster(world)
  const stateMachine = new DurableListMachine((await runCluster(world, { writes: 20 })).state)
  const options = { id: 'a', members: voters('a').peers, commitUncertain: true, stateMachine }
  await expect(recoverCluster(new TestStorage(log), options)).rejects.toMatchObject({
    code: 'WRONG_STORAGE',
  })
})

test('a joining node stores a snapshot only after its term and cluster id', async () => {
  await using world = await World.of(['a'], { snapshotEntries: 1, keepEntries: 0 })
  world.isolate('b')
  const stateMachine = new DurableListMachine()
  const { storage } = await world.start('b', { stateMachine })
  storage.appends.isShut = true
  watchOutcome(
    world.at('a').node.changeMembership([{ type: 'add-learner', peer: voters('b').peers[0]! }]),
  )
  await world.tick(1)
  watchOutcome(world.at('a').node.propose(text('x')))
  await world.tick(1)
  world.heal()
  await world.tick(5)
  expect([world.streams.length, stateMachine.received]).toEqual([1, []])
  storage.appends.open()
  await world.tick(2)
  expect(stateMachine.disk.snapshot?.meta).toMatchObject({ clusterId: storage.disk.owner?.cluster })
})

test('a state machine is attached before startup, and detached if startup fails', async () => {
  await using world = await World.of(['a'])
  const calls: string[] = []
  const attach = () => (calls.push('attach'), () => void calls.push('detach'))
  const stateMachine = Object.assign(new ListMachine(), { attach })
  await expect(world.start('b', { stateMachine }, world.at('a').storage.disk)).rejects.toThrow(
    'belongs to',
  )
  await world.start('b', { stateMachine })
  expect(calls).toEqual(['attach', 'detach', 'attach'])
})
