import { expect, test, vi } from 'vitest'
import { RaftError } from '../../src/errors.ts'
import { awaitReplay } from '../../src/node/await-replay.ts'
import type { Entry } from '../../src/types.ts'
import { text } from '../support/messages.ts'
import { ListMachine, TestStorage, watchOutcome, World } from '../support/world.ts'

/** Closes follower b gracefully, and restarts it in isolation with a blocked state machine. */
async function replaying(): Promise<World> {
  const world = await World.of(['a', 'b', 'c'], { handOver: true })
  watchOutcome(world.at('a').node.propose(text('x')))
  await world.tick(1)
  world.isolate('b')
  watchOutcome(world.at('b').node.close())
  await world.settle()
  const stateMachine = Object.assign(new ListMachine(), { isAsync: true })
  stateMachine.applies.isShut = true
  await world.restart('b', { stateMachine })
  return world
}

test.each([{ maxLagMs: Infinity }, { atLeast: 0 }])(
  'a local read after a restart waits for everything that was applied before (%o)',
  async (consistency) => {
    await using world = await replaying()
    const { node, machine } = world.at('b')
    const read = watchOutcome(node.read({ consistency }).then(() => [...machine.state]))
    await world.tick(1)
    machine.applies.open()
    await world.settle()
    expect(read.value()).toEqual(['x'])
  },
)

/** Returns a cluster whose isolated follower b has applied `x`, but not saved that commit index. */
async function withUnsavedCommit(): Promise<World> {
  const world = await World.of(['a', 'b', 'c'], { handOver: false })
  watchOutcome(world.at('a').node.propose(text('x')))
  await world.tick(1)
  world.isolate('b')
  const { node, storage } = world.at('b')
  expect(storage.disk.load().hardState.commitIndex).toBeLessThan(node.status().appliedIndex)
  return world
}

test('closing saves the commit index without handOver, although the environment is idle', async () => {
  await using world = await withUnsavedCommit()
  const { machine } = await world.restart('b')
  expect(machine.state).toEqual(['x'])
})

test.each([
  ['saves the commit index after the write in progress', null, ['x']],
  ['writes nothing after a failed write', new Error('I/O error'), []],
])('closing %s', async (_, failure, replayed) => {
  await using world = await World.of(['a', 'b', 'c'], { handOver: false })
  const { node, storage } = world.at('a')
  // The followers commit the entry while the leader's own write is blocked.
  storage.appends.isShut = true
  watchOutcome(node.propose(text('x')))
  await world.tick(1)
  world.isolate('a')
  const append = vi.spyOn(storage, 'append')
  const closed = node.close()
  await world.settle()
  expect(append).not.toHaveBeenCalled()
  storage.appends.failure = failure
  storage.appends.open()
  await closed
  expect(append).toHaveBeenCalledTimes(failure === null ? 1 : 0)
  expect((await world.restart('a')).machine.state).toEqual(replayed)
})

test('closing warns if the commit index cannot be saved', async () => {
  await using world = await withUnsavedCommit()
  const { node, storage, warnings } = world.at('b')
  storage.appends.failure = new Error('no space')
  await node.close()
  expect(warnings).toEqual([expect.stringMatching(/could not save its commit index.*no space/)])
})

test('readLog returns the entries that a crash left unapplied', async () => {
  await using world = await withUnsavedCommit()
  world.at('b').storage.appends.failure = new Error('power failure')
  const { node, machine } = await world.restart('b')
  const { appliedIndex, lastIndex } = node.status()
  expect(machine.state).toEqual([])
  expect(await node.readLog?.(appliedIndex + 1)).toMatchObject([{ data: text('x') }])
  expect(await node.readLog?.(lastIndex + 1)).toEqual([])
})

test('awaitReplay outlasts the request timeout', async () => {
  await using world = await replaying()
  const replayed = watchOutcome(awaitReplay(world.at('b').node, {}))
  await world.tick(80)
  expect(replayed.state()).toBe('waiting')
  world.at('b').machine.applies.open()
  await world.settle()
  expect(replayed.state()).toBe('done')
})

test('a start reads each entry at most twice, however many terms the log has', async () => {
  await using world = await World.of(['a', 'b'], { handOver: false })
  for (let term = 0; term < 20; term++) {
    const leader = term % 2 === 0 ? 'b' : 'a'
    await world.elect(leader)
    watchOutcome(world.at(leader).node.propose(text(`${term}`)))
    await world.tick()
  }
  const { disk } = world.at('a').storage
  const read = vi.spyOn(disk, 'read')
  const { machine } = await world.restart('a', { handOver: false })
  const indexes = read.mock.results
    .flatMap(({ value }) => value as Entry[])
    .map(({ index }) => index)
  expect(machine.state).toEqual(Array.from({ length: 20 }, (_, term) => `${term}`))
  expect(indexes.length).toBeGreaterThan(40)
  // One read measures the replay.
  expect(indexes.length).toBe(2 * new Set(indexes).size)
})

test('awaitReplay reports whether the replay has completed, and rejects if it is aborted', async () => {
  await using world = await replaying()
  const { node, machine } = world.at('b')
  const controller = new AbortController()
  const aborted = watchOutcome(awaitReplay(node, { signal: controller.signal }))
  // The reason is a RaftError, like the timeouts that awaitReplay ignores.
  controller.abort(new RaftError('STOPPED', 'enough'))
  await world.settle()
  expect(aborted.error()).toBe(controller.signal.reason)
  machine.applies.open()
  await world.settle()
  expect(await awaitReplay(node, {})).toBe(true)
  await node.close()
  expect(await awaitReplay(node, {})).toBe(false)
})

test('a snapshot that is due is taken when the replay ends, without a new entry', async () => {
  await using world = await withUnsavedCommit()
  const { node } = await world.restart('b', { snapshotEntries: 2 })
  expect(node.status().snapshotIndex).toBe(3)
})

test('readLog returns at most a mebibyte, and its failure does not stop the node', async () => {
  await using world = await World.of(['a'])
  const { node, storage } = world.at('a')
  for (let count = 0; count < 3; count++) watchOutcome(node.propose(new Uint8Array(400_000)))
  await world.settle()
  expect((await node.readLog?.(3))?.length).toBe(2)
  storage.reads.failure = new Error('EIO')
  await expect(node.readLog?.(3)).rejects.toThrow('EIO')
  await expect(node.read({ consistency: { atLeast: 0 } })).resolves.toBe(5)
})

test('closing waits for readLog', async () => {
  await using world = await World.of(['a'])
  const { node, storage } = world.at('a')
  storage.reads.isShut = true
  watchOutcome(node.readLog!(1))
  const closing = watchOutcome(node.close())
  await world.settle()
  expect(closing.state()).toBe('waiting')
})

test.each([new Error('EIO'), new RaftError('COMPACTED', 'the entries are missing')])(
  'a node stops if its replay fails with %s',
  async (failure) => {
    await using world = await withUnsavedCommit()
    const { node, storage } = world.at('b')
    await node.close()
    const sample = storage.disk.read(1, node.status().lastIndex + 1, Infinity)
    vi.spyOn(storage.disk, 'read')
      .mockImplementation(() => {
        throw failure
      })
      .mockReturnValueOnce(sample)
    const stopped = watchOutcome((await world.restart('b')).node.stopped)
    await world.settle()
    expect(stopped.value()).toBe(failure)
  },
)

test('a node does not start if the entries to replay cannot be read', async () => {
  await using world = await withUnsavedCommit()
  const storage = new TestStorage(world.at('b').storage.disk)
  storage.reads.failure = new Error('EIO')
  await expect(world.restart('b', { storage })).rejects.toBe(storage.reads.failure)
})

test('a replay applies batches of at most maxApplyBytes', async () => {
  await using world = await World.of(['a'])
  for (let n = 0; n < 5; n++) watchOutcome(world.at('a').node.propose(new Uint8Array(10)))
  await world.settle()
  const stateMachine = new ListMachine()
  const apply = vi.spyOn(stateMachine, 'apply')
  await world.restart('a', { stateMachine, maxApplyBytes: 25 })
  expect(Math.max(...apply.mock.calls.map(([commands]) => commands.length))).toBe(2)
})
