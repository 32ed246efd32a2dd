import { describe, expect, test, vi } from 'vitest'
import { StorageError } from '../../src/contracts/storage-error.ts'
import { inspectState } from '../../src/node/snapshots/inspect-state.ts'
import { recoverCluster } from '../../src/node/offline/recover-cluster.ts'
import { DurableListMachine } from '../support/durable-machine.ts'
import { text, voters } from '../support/messages.ts'
import { type Member, TestStorage, watchOutcome, World } from '../support/world.ts'

const OPTIONS = { snapshotEntries: 5, keepEntries: 0 }

async function proposeAll(world: World, id: string, count: number): Promise<void> {
  for (let i = 0; i < count; i++) watchOutcome(world.at(id).node.propose(text(`${i}`)))
  await world.settle()
}

/** A member whose state machine is durable. */
interface DurableMember extends Member {
  readonly machine: DurableListMachine
}

function durable(member: Member): DurableMember {
  const { machine } = member
  if (!(machine instanceof DurableListMachine)) throw new Error('its state is in memory')
  return { ...member, machine }
}

async function single(options = {}): Promise<{ world: World; a: DurableMember }> {
  const stateMachine = new DurableListMachine()
  const world = await World.of(['a'], { ...OPTIONS, ...options, stateMachine })
  return { world, a: durable(world.at('a')) }
}

async function restart(world: World, machine: DurableListMachine): Promise<DurableMember> {
  const stateMachine = new DurableListMachine(machine.disk)
  return durable(await world.restart('a', { ...OPTIONS, stateMachine }))
}

describe('a durable state machine', () => {
  test('the log is compacted after a durable state machine persists a snapshot', async () => {
    const { world, a } = await single()
    await using _ = world
    a.machine.persists.isShut = true
    await proposeAll(world, 'a', 9)
    expect(a.node.status().firstIndex).toBe(1)
    a.machine.persists.open()
    await world.settle()
    const { snapshotIndex, firstIndex, lastIndex } = a.node.status()
    expect(a.machine.disk.snapshot?.meta.position.index).toBe(snapshotIndex)
    expect([snapshotIndex, firstIndex, a.storage.disk.snapshot]).toEqual([
      lastIndex,
      lastIndex + 1,
      null,
    ])
  })

  test('restarts from its latest snapshot and replays the remaining log', async () => {
    const { world, a } = await single({ snapshotEntries: 8 })
    await using _ = world
    await proposeAll(world, 'a', 9)
    await proposeAll(world, 'a', 3)
    const { snapshotIndex, appliedIndex } = a.node.status()
    expect(snapshotIndex).toBeLessThan(appliedIndex)
    const again = await restart(world, a.machine)
    await world.elect('a')
    expect(again.machine.state).toEqual(a.machine.state)
    expect(again.machine.applied[0]).toBe(snapshotIndex + 1)
    await proposeAll(world, 'a', 1)
    expect(again.machine.state).toEqual([...a.machine.state, '0'])
  })

  test('takes a snapshot when the new log data reaches twice the previous snapshot size', async () => {
    const { world, a } = await single({ snapshotEntries: 0, snapshotBytes: 1_000 })
    await using _ = world
    const indexAfter = async (bytes: number): Promise<number> => {
      watchOutcome(a.node.propose(text('x'.repeat(bytes))))
      await world.settle()
      return a.node.status().snapshotIndex
    }
    expect(await indexAfter(5_000)).toBe(3)
    expect(await indexAfter(9_000)).toBe(3)
    expect(await indexAfter(2_000)).toBe(5)
  })

  test('no snapshot is taken while the log is replayed at startup', async () => {
    const { world, a } = await single({ snapshotEntries: 0 })
    await using _ = world
    await proposeAll(world, 'a', 20)
    // The commit index is only written to disk together with new entries, so append one more entry.
    await proposeAll(world, 'a', 1)
    const stateMachine = new DurableListMachine(a.machine.disk)
    const { events } = await world.restart('a', { ...OPTIONS, maxApplyBytes: 1, stateMachine })
    await world.elect('a')
    const taken = events.find((event) => event.type === 'snapshot-taken')
    expect(taken?.position.index).toBeGreaterThan(20)
  })

  test('stopping the node aborts a running persist() call', async () => {
    const { world, a } = await single()
    await using _ = world
    a.machine.persists.isShut = true
    await proposeAll(world, 'a', 9)
    expect(a.machine.persists.waiting).toBe(1)
    const disposed = watchOutcome(Promise.resolve(a.node[Symbol.asyncDispose]()))
    a.machine.persists.open()
    await world.settle()
    expect([disposed.state(), a.machine.disk.snapshot]).toEqual(['done', null])
    await expect(a.node.stopped).resolves.toBe(null)
  })

  test('the node stops if persist() fails', async () => {
    const { world, a } = await single()
    await using _ = world
    a.machine.persists.failure = new Error('the disk is broken')
    await proposeAll(world, 'a', 9)
    await expect(a.node.stopped).resolves.toBe(a.machine.persists.failure)
  })

  test('node startup fails if the durable state is missing', async () => {
    const { world } = await single()
    await using _ = world
    await proposeAll(world, 'a', 9)
    const lost = world.restart('a', { stateMachine: new DurableListMachine() })
    await expect(lost).rejects.toMatchObject({
      code: 'STATE_MISSING',
      message: expect.stringMatching(
        /log starts at entry \d+, .* ends at 0: start the node with the state that belongs to its log/,
      ),
    })
  })
})

const NEEDS_DURABLE_MACHINE = {
  code: 'STATE_MISSING',
  message: expect.stringContaining('pass that state machine as stateMachine'),
}

describe('migration from an in-memory state machine', () => {
  test('moves the snapshot from the storage to the durable state machine', async () => {
    await using world = await World.of(['a'], { snapshotEntries: 5, keepEntries: 2 })
    await proposeAll(world, 'a', 9)
    const before = world.at('a')
    const a = await restart(world, new DurableListMachine())
    expect(a.machine.state).toEqual(before.machine.state.slice(0, a.machine.state.length))
    expect(a.machine.disk.snapshot?.meta.position.index).toBe(11)
    expect(a.storage.disk.snapshot).toMatchObject({ meta: { position: { index: 0 } } })
    expect(a.storage.disk.snapshot?.bytes).toHaveLength(0)
    const again = await restart(world, a.machine)
    await world.elect('a')
    expect(again.machine.state).toEqual(before.machine.state)
  })

  test('a node cannot switch from a durable state machine back to an in-memory one', async () => {
    const { world } = await single()
    await using _ = world
    await proposeAll(world, 'a', 9)
    await expect(world.restart('a')).rejects.toMatchObject(NEEDS_DURABLE_MACHINE)
  })
})

describe('a follower with a durable state machine', () => {
  async function lagging(options = {}): Promise<{ world: World; c: DurableMember }> {
    const world = new World()
    const membership = voters('a', 'b', 'c')
    for (const id of ['a', 'b', 'c']) {
      const stateMachine = new DurableListMachine()
      await world.start(id, { membership, ...OPTIONS, ...options, stateMachine })
    }
    await world.elect('a')
    world.isolate('c')
    await proposeAll(world, 'a', 12)
    return { world, c: durable(world.at('c')) }
  }

  test('installs the leader’s snapshot, then applies the later entries', async () => {
    const { world, c } = await lagging()
    await using _ = world
    world.heal()
    await world.tick(5)
    expect(world.streams.map(({ to }) => to)).toEqual(['c'])
    await proposeAll(world, 'a', 2)
    expect(c.machine.state).toEqual(world.at('a').machine.state)
    expect(c.machine.received).toEqual(['stored'])
  })

  /** Makes the leader's current snapshot unreadable, and returns the error. */
  function corruptSnapshot(world: World, reason?: 'obsolete-data'): StorageError {
    const { machine } = durable(world.at('a'))
    const { snapshot } = machine.disk
    const error = new StorageError('CORRUPT', 'is corrupted', { location: 'a', reason })
    const read = machine.readSnapshot.bind(machine)
    machine.readSnapshot = () =>
      machine.disk.snapshot === snapshot ? Promise.reject(error) : read()
    return error
  }

  test('the leader stops if its snapshot is corrupt', async () => {
    const { world } = await lagging()
    await using _ = world
    const error = corruptSnapshot(world)
    world.heal()
    await world.tick(5)
    expect(await world.at('a').node.stopped).toBe(error)
  })

  test('the leader takes one more snapshot if only obsolete data is corrupt', async () => {
    const { world, c } = await lagging()
    await using _ = world
    const { node, machine, events, warnings } = world.at('a')
    await proposeAll(world, 'a', 1)
    corruptSnapshot(world, 'obsolete-data')
    events.length = 0
    world.heal()
    await world.tick(40)
    expect(node.status().role).toBe('leader')
    expect(c.machine.state).toEqual(machine.state)
    expect(events.filter(({ type }) => type === 'snapshot-taken')).toHaveLength(1)
    expect(warnings).toEqual([expect.stringContaining("Check this node's disk")])
  })

  test('an interrupted snapshot transfer resumes within the same writeSnapshot() call', async () => {
    const { world, c } = await lagging()
    await using _ = world
    let attempts = 0
    world.breaks = () => (++attempts < 4 ? new Error('cut') : null)
    world.heal()
    await world.tick(12)
    expect(world.offsets).toEqual([0, 3, 6, 9])
    expect(c.machine.received).toEqual(['stored'])
    expect(c.machine.state).toEqual(world.at('a').machine.state)
  })

  test('the snapshot stream throws if an interrupted transfer is not resumed in time', async () => {
    const { world, c } = await lagging({ partialSnapshotTicks: 20 })
    await using _ = world
    world.breaks = () => new Error('cut')
    world.heal()
    await world.tick(3)
    expect(c.machine.received).toEqual(['storing'])
    world.isolate('c')
    await world.tick(30)
    expect(c.machine.received).toEqual([expect.any(Error)])
    world.breaks = () => null
    world.heal()
    await world.tick(12)
    expect(c.machine.state).toEqual(world.at('a').machine.state)
    expect(c.events.filter(({ type }) => type === 'node-failed')).toEqual([])
  })

  test('the snapshot stream throws if the node stops during the transfer', async () => {
    const { world, c } = await lagging()
    await using _ = world
    world.breaks = () => new Error('cut')
    world.heal()
    await world.tick(3)
    expect(c.machine.received).toEqual(['storing'])
    await c.node[Symbol.asyncDispose]()
    expect(c.machine.received).toEqual([expect.any(Error)])
    await expect(c.node.stopped).resolves.toBe(null)
  })

  test('discards a partially received snapshot before taking a local snapshot', async () => {
    const { world, c } = await lagging()
    await using _ = world
    world.breaks = () => new Error('cut')
    world.heal()
    await world.tick(3)
    world.isolate('c')
    const taken = watchOutcome(c.node.snapshot())
    await world.tick(2, ['c'])
    expect(taken.value()).toMatchObject({ position: { index: c.node.status().appliedIndex } })
    expect(c.machine.received).toEqual([expect.any(Error)])
  })
})

test('recoverCluster loads the latest snapshot from a durable state machine', async () => {
  const { world, a } = await single()
  await using _ = world
  await proposeAll(world, 'a', 9)
  const { lastIndex } = a.node.status()
  await a.node[Symbol.asyncDispose]()
  const members = [{ id: 'a', address: 'at-a' }]
  const without = recoverCluster(new TestStorage(a.storage.disk), { id: 'a', members })
  await expect(without).rejects.toMatchObject(NEEDS_DURABLE_MACHINE)
  const stateMachine = new DurableListMachine(a.machine.disk)
  const storage = new TestStorage(a.storage.disk)
  const { position } = await recoverCluster(storage, { id: 'a', members, stateMachine })
  expect(position.index).toBe(lastIndex + 1)
  const again = await restart(world, a.machine)
  await world.tick(30)
  expect(again.node.status().role).toBe('leader')
  expect(again.machine.state).toEqual(a.machine.state)
})

test('a snapshot that moves to a durable state machine gets the cluster id', async () => {
  await using world = await World.of(['a'], OPTIONS)
  await proposeAll(world, 'a', 9)
  const stateMachine = new DurableListMachine()
  const [load, adopt] = [vi.spyOn(stateMachine, 'loadSnapshot'), vi.spyOn(stateMachine, 'adopt')]
  const { signal } = new AbortController()
  const { storage } = await world.restart('a', { stateMachine, signal })
  expect(stateMachine.disk.snapshot?.meta).toMatchObject({ clusterId: storage.disk.owner?.cluster })
  // Both calls may take long, so the signal of startNode must reach them.
  expect([load.mock.lastCall, adopt.mock.lastCall]).toEqual([[{ signal }], [{ signal }]])
})

test('a durable state machine that was inspected does not load its snapshot again', async () => {
  const { world, a } = await single()
  await using _ = world
  await proposeAll(world, 'a', 9)
  const { signal } = new AbortController()
  const inspection = { id: 'a', stored: a.storage.disk.load(), signal }
  const stateMachine = new DurableListMachine(a.machine.disk)
  const load = vi.spyOn(stateMachine, 'loadSnapshot')
  const first = await inspectState(stateMachine, inspection)
  expect((await inspectState(first.machine, inspection)).snapshot).toEqual(first.snapshot)
  expect(load).toHaveBeenCalledOnce()
})
