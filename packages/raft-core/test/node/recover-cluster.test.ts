import { describe, expect, test, vi } from 'vitest'
import type { FirstCommands } from '../../src/node/offline/first-commands.ts'
import { recoverCluster } from '../../src/node/offline/recover-cluster.ts'
import { Disk } from '../support/disk.ts'
import { DurableListMachine } from '../support/durable-machine.ts'
import { commands, text, voters, without } from '../support/messages.ts'
import { diskWith } from '../support/server.ts'
import { ListMachine, TestStorage, watchOutcome, World } from '../support/world.ts'

const peer = (id: string) => ({ id, address: `at-${id}` })

/**
 * Creates the disk of the only surviving node. The log has five entries, and the commit index is 3.
 */
function survivor(): Disk {
  const disk = diskWith({ term: 4, terms: [2, 2, 3, 4] })
  disk.append({
    reset: null,
    entries: [],
    hardState: { term: 4, votedFor: 'b', commitIndex: 3 },
  })
  return disk
}

const recover = (disk: Disk, options: Partial<Parameters<typeof recoverCluster>[1]> = {}) =>
  recoverCluster(new TestStorage(disk), {
    id: 'a',
    members: [peer('a')],
    commitUncertain: true,
    ...options,
  })

describe('recoverCluster', () => {
  test('creates a new cluster from a single surviving node', async () => {
    const disk = survivor()
    expect(await recover(disk)).toEqual({
      membership: { ...voters('a'), removed: [peer('b'), peer('c')] },
      previous: voters('a', 'b', 'c'),
      position: { term: 1_000_004, index: 6 },
      knownCommitted: 3,
    })
  })

  test('the recovered node keeps its data and accepts proposals', async () => {
    const disk = survivor()
    await recover(disk)
    await using world = new World()
    const { node, machine } = await world.start('a', {}, disk)
    await world.tick(30)
    expect(node.status()).toMatchObject({ role: 'leader', term: 1_000_005, appliedIndex: 7 })
    expect(machine.state).toEqual(['2/2', '2/3', '3/4', '4/5'])
    const proposal = watchOutcome(node.propose(text('more')))
    await world.settle()
    expect(proposal.value()).toMatchObject({ result: 'more is number 5' })
  })

  test('members with empty storage can join the new cluster', async () => {
    const disk = survivor()
    await recover(disk)
    await using world = new World()
    const a = await world.start('a', {}, disk)
    const d = await world.start('d', { contacts: [peer('a')] })
    const added = watchOutcome(a.node.addMember(peer('d')))
    await world.tick(30)
    expect(added.value()?.voters).toEqual(['a', 'd'])
    expect(d.machine.state).toEqual(['2/2', '2/3', '3/4', '4/5'])
  })

  test('an old member that restarts is notified of its removal', async () => {
    const disk = survivor()
    const old = diskWith({ term: 9, terms: [2, 2, 3, 4, 9, 9, 9] })
    await recover(disk)
    await using world = new World()
    await world.start('a', {}, disk)
    await world.tick(30)
    const b = await world.start('b', {}, old)
    await world.tick(40)
    expect(await b.node.stopped).toMatchObject({ code: 'REMOVED' })
    expect(world.at('a').node.status()).toMatchObject({ role: 'leader', term: 1_000_005 })
  })

  test('resets the log if the snapshot is ahead of the log', async () => {
    const disk = survivor()
    const meta = {
      position: { term: 4, index: 50 },
      membership: voters('a', 'b', 'c'),
      membershipIndex: 1,
    }
    disk.snapshot = { meta, bytes: text('["x"]') }
    const { position, knownCommitted } = await recover(disk, { commitUncertain: false })
    expect([position, knownCommitted]).toEqual([{ term: 1_000_004, index: 51 }, 50])
    await using world = new World()
    const { machine } = await world.start('a', {}, disk)
    await world.tick(30)
    expect(machine.state).toEqual(['x'])
  })

  test('a recovered cluster can be recovered again', async () => {
    const disk = survivor()
    await recover(disk)
    const { membership, position } = await recover(disk)
    expect(membership.removed.map(({ id }) => id)).toEqual(['b', 'c'])
    expect(position.term).toBeGreaterThan(2_000_000)
  })
})

test('recoverCluster commits the first commands in the term of the recovery', async () => {
  const disk = survivor()
  const data = Uint8Array.of(7)
  const { position } = await recover(disk, { firstCommands: async () => [data] })
  const storage = new TestStorage(disk)
  const { hardState, lastIndex } = await storage.load()
  const index = position.index + 1
  expect([hardState.commitIndex, lastIndex]).toEqual([index, index])
  expect(await storage.entries(index, index + 1, { maxBytes: 100 })).toEqual([
    { type: 'command', term: position.term, index, data },
  ])
})

test.each([
  [4, 7, 1_000, [4, 5, 6]],
  [4, 7, 1, [4]],
  [4, 6, 1_000, [4, 5]],
  [6, 7, 1, [6]],
])(
  'firstCommands reads the recovered log from %i to %i (%i bytes)',
  async (from, to, maxBytes, indexes) => {
    const disk = survivor()
    let read: unknown
    await recover(disk, {
      async firstCommands({ storage }) {
        read = await storage.entries(from, to, { maxBytes })
        return []
      },
    })
    expect(read).toEqual(disk.entries.filter(({ index }) => indexes.includes(index)))
  },
)

test('a node is recovered without the first commands if their function rejects', async () => {
  const disk = survivor()
  const failure = new Error('bug')
  await expect(recover(disk, { firstCommands: () => Promise.reject(failure) })).rejects.toBe(
    failure,
  )
  expect(disk.hardState).toMatchObject({ term: 1_000_004, commitIndex: 6 })
})

describe('recoverCluster validation', () => {
  const cases: [string, () => Disk, Parameters<typeof recover>[1], RegExp][] = [
    ['possibly uncommitted entries', survivor, { commitUncertain: false }, /entries 4 to 5/],
    ['an empty storage', () => new Disk(), {}, /never belonged to a member/],
    ["a non-member's storage", survivor, { id: 'x', members: [peer('x')] }, /x is not a member/],
    ['a member list without the survivor', survivor, { members: [peer('d')] }, /must contain a/],
    ['a second member', survivor, { members: [peer('a'), peer('d')] }, /only a.*addMember/],
  ]

  test.each(cases)(
    'rejects %s without modifying the storage',
    async (_, makeDisk, options, why) => {
      const disk = makeDisk()
      const before = disk.load()
      const refusal = await recover(disk, options).catch((error: unknown) => error)
      expect(refusal).toMatchObject({
        code: 'RECOVERY_REFUSED',
        message: expect.stringMatching(why),
      })
      expect(disk.load()).toEqual(before)
    },
  )

  test('rejects an inconsistent storage', async () => {
    const disk = diskWith({ term: 2, terms: [2] })
    disk.append({
      reset: null,
      entries: [],
      hardState: { term: 2, votedFor: null, commitIndex: 9 },
    })
    await expect(recover(disk)).rejects.toThrow('entries were lost')
  })

  test('rejects a node that had already been removed from the cluster', async () => {
    const disk = diskWith({ term: 2, terms: [2] })
    const removal = { ...commands(3, 2)[0]!, type: 'membership' as const }
    const { encodeMembership } = await import('../../src/codec/records.ts')
    const entries = [{ ...removal, data: encodeMembership(without('a')) }]
    disk.append({ reset: null, entries, hardState: null })
    await expect(recover(disk)).rejects.toThrow('a is not a member')
  })
})

describe('a survivor of a group', () => {
  test.each([
    ['gets the new cluster id if its log ends before that entry', [], 7],
    ['does not get the new cluster id if its log has that entry', [2], undefined],
  ])('%s', async (_, terms, cluster) => {
    const disk = diskWith({ term: 2, terms })
    const { owner } = disk
    await recover(disk, { newClusterId: 7 })
    expect(disk.owner).toEqual(cluster === undefined ? owner : { node: 'a', cluster })
  })

  test('may be a node that its own log has not added yet', async () => {
    const options = { id: 'x', members: [peer('x')], acceptsNonMember: true }
    expect((await recover(survivor(), options)).membership.voters).toEqual(['x'])
  })
})

test('the survivor votes for itself in the term of the recovery', async () => {
  const disk = survivor()
  await recover(disk)
  expect(disk.hardState).toEqual({ term: 1_000_004, votedFor: 'a', commitIndex: 6 })
})

test('recoverCluster commits no uncertain entries by default', async () => {
  const recovering = recoverCluster(new TestStorage(survivor()), { id: 'a', members: [peer('a')] })
  await expect(recovering).rejects.toThrow('set commitUncertain')
})

test.each([
  [{ id: 1 }, 'id must be a string'],
  [{ members: [{ id: 'a' }] }, 'members[0].address must be a string'],
  [{ stateMachine: {} }, 'stateMachine.apply must be a function'],
  [{ firstCommands: [] }, 'firstCommands must be a function'],
])('recoverCluster rejects the options %j', async (options, message) => {
  await expect(recover(survivor(), options as never)).rejects.toThrow(message)
})

test.each([ListMachine, DurableListMachine])(
  'firstCommands receives the snapshot of a %o',
  async (Machine) => {
    await using world = await World.of(['a'], { stateMachine: new Machine() })
    const { node, storage, machine } = world.at('a')
    const [meta] = await Promise.all([node.snapshot(), world.settle()])
    await node.close()
    const firstCommands = vi.fn<FirstCommands>(async () => [text('x'), text('y')])
    const { position } = await recover(storage.disk, { stateMachine: machine, firstCommands })
    const clusterId = storage.disk.owner?.cluster
    expect(firstCommands.mock.calls[0]?.[0]).toMatchObject(
      Machine === ListMachine
        ? { snapshot: { ...meta, clusterId }, stateMachine: undefined, appliedIndex: 0 }
        : { snapshot: null, stateMachine: machine, appliedIndex: 2 },
    )
    expect(storage.disk.hardState.commitIndex).toBe(position.index + 2)
    expect(storage.disk.entries.map(({ index }) => index)).toEqual([1, 2, 3, 4, 5])
  },
)
