import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { Disk } from '../support/disk.ts'
import { InvariantError, RaftError } from '../../src/errors.ts'
import { CheckedRaft } from '../../src/protocol/checked-raft.ts'
import { only, text, voters } from '../support/messages.ts'
import { type ListMachine, TestStorage, watchOutcome, World } from '../support/world.ts'

const ids = ['a', 'b', 'c']
const broken = new Error('the disk is broken')

async function expectFailed(world: World, id: string, cause: unknown): Promise<void> {
  const { node, events } = world.at(id)
  expect(await node.stopped).toBe(cause)
  expect(events.at(-1)).toMatchObject({ type: 'node-failed', cause })
  const refusal: unknown = await node.propose(text('x')).catch((error: unknown) => error)
  expect(refusal).toBeInstanceOf(RaftError)
  expect(refusal).toMatchObject({ code: 'STOPPED', cause })
}

describe('write failures', () => {
  test('a follower stops without acknowledging entries that it failed to write', async () => {
    await using world = await World.of(ids)
    world.at('b').storage.appends.failure = broken
    const before = world.sent.length
    watchOutcome(world.at('a').node.propose(text('x')))
    await world.settle()
    await expectFailed(world, 'b', broken)
    expect(
      only(world.sent.slice(before), 'append-entries-reply').filter(({ from }) => from === 'b'),
    ).toEqual([])
    // The other two nodes still form a majority, so the command commits.
    expect(world.at('a').machine.state).toEqual(['x'])
  })

  test('a proposal fails if the leader cannot write it to disk', async () => {
    await using world = await World.of(['a'])
    world.at('a').storage.appends.failure = broken
    const outcome = watchOutcome(world.at('a').node.propose(text('x')))
    await world.settle()
    expect(outcome.error()).toMatchObject({ code: 'STOPPED', cause: broken })
    expect(world.at('a').machine.state).toEqual([])
    await expectFailed(world, 'a', broken)
  })

  test('all pending requests are rejected with the write error as the cause', async () => {
    await using world = await World.of(ids)
    const { node, storage } = world.at('a')
    world.isolate('a')
    storage.appends.isShut = true
    const outcomes: ReturnType<typeof watchOutcome>[] = [
      watchOutcome(node.propose(text('x'))),
      watchOutcome(node.read()),
    ]
    await world.settle()
    outcomes.push(watchOutcome(node.transferLeadership('b')))
    await world.settle()
    expect(outcomes.map(({ state }) => state())).toEqual(Array(3).fill('waiting'))
    storage.appends.failure = broken
    storage.appends.open()
    await world.settle()
    for (const outcome of outcomes)
      expect(outcome.error()).toMatchObject({ code: 'STOPPED', cause: broken })
  })

  test('the node stops calling the storage after a write fails', async () => {
    await using world = await World.of(['a'])
    const { storage, node } = world.at('a')
    storage.appends.failure = broken
    watchOutcome(node.propose(text('x')))
    await world.settle()
    storage.appends.failure = null
    await world.tick(5)
    expect(storage.disk.entries.some(({ type }) => type === 'command')).toBe(false)
  })

  test('a snapshot request is rejected if the write fails', async () => {
    await using world = await World.of(['a'])
    const { node, storage } = world.at('a')
    watchOutcome(node.propose(text('x')))
    await world.settle()
    storage.snapshotWrites.failure = broken
    const outcome = watchOutcome(node.snapshot())
    await world.settle()
    expect(outcome.error()).toBeInstanceOf(RaftError)
    expect(outcome.error()).toMatchObject({ code: 'STOPPED', cause: broken })
  })

  test('a failed snapshot write stops the node', async () => {
    await using world = await World.of(['a'], { snapshotEntries: 5 })
    world.at('a').storage.snapshotWrites.failure = broken
    for (let i = 0; i < 5; i++) watchOutcome(world.at('a').node.propose(text(`${i}`)))
    await world.settle()
    await expectFailed(world, 'a', broken)
  })

  test('the node stops if it cannot write a manually requested snapshot', async () => {
    await using world = await World.of(['a'])
    world.at('a').storage.snapshotWrites.failure = broken
    const outcome = watchOutcome(world.at('a').node.snapshot())
    await world.settle()
    expect(outcome.state()).toBe('failed')
    await expectFailed(world, 'a', broken)
  })

  test('the node stops if it cannot read log entries from storage', async () => {
    await using world = await World.of(ids, { maxWindowBytes: 0 })
    world.isolate('c')
    for (let i = 0; i < 5; i++) watchOutcome(world.at('a').node.propose(text(`${i}`)))
    await world.settle()
    world.at('a').storage.reads.failure = broken
    world.heal()
    await world.tick(5)
    await expectFailed(world, 'a', broken)
  })
})

describe('state machine failures', () => {
  async function start(prepare: (machine: ListMachine) => void): Promise<World> {
    const world = await World.of(['a'])
    prepare(world.at('a').machine)
    return world
  }

  test('the node stops if apply throws', async () => {
    await using world = await start((machine) => {
      machine.failure = broken
    })
    const outcome = watchOutcome(world.at('a').node.propose(text('x')))
    await world.settle()
    expect(outcome.error()).toMatchObject({ code: 'STOPPED', cause: broken })
    await expectFailed(world, 'a', broken)
  })

  test('the node stops if apply rejects', async () => {
    await using world = await start((machine) => {
      machine.isAsync = true
      machine.applies.failure = broken
    })
    const outcome = watchOutcome(world.at('a').node.propose(text('x')))
    await world.settle()
    expect(outcome.error()).toMatchObject({ code: 'STOPPED', cause: broken })
    await expectFailed(world, 'a', broken)
  })

  test.each([
    ['too few', 0],
    ['too many', 2],
  ])('the node stops if apply returns %s results', async (_, count) => {
    await using world = await start((machine) => {
      machine.apply = () => Array<string>(count).fill('answer')
    })
    const outcome = watchOutcome(world.at('a').node.propose(text('x')))
    await world.settle()
    expect(outcome.error()).toMatchObject({ code: 'STOPPED' })
    expect(await world.at('a').node.stopped).toMatchObject({ name: 'InvariantError' })
  })
})

describe('reading entries from disk for a follower', () => {
  test('the node keeps running if entries are overwritten while it reads them from disk', async () => {
    await using world = await World.of(ids)
    // Isolate the leader so that followers miss its new entries. After a restart, the leader must
    // read those entries from disk.
    world.isolate('a')
    for (const word of ['x', 'y', 'z']) watchOutcome(world.at('a').node.propose(text(word)))
    await world.settle()
    const { node, storage, events } = await world.restart('a')
    storage.reads.isShut = true
    world.heal()
    await world.elect('a')
    expect(storage.reads.waiting).toBeGreaterThan(0)
    world.isolate('a')
    await world.elect('b')
    world.heal()
    await world.tick(2)
    expect(events.some(({ type }) => type === 'entries-truncated')).toBe(true)
    storage.reads.open()
    await world.settle()
    expect(node.status()).toMatchObject({ role: 'follower', leader: 'b' })
    expect(events.some(({ type }) => type === 'node-failed')).toBe(false)
    const outcome = watchOutcome(node.propose(text('w')))
    await world.settle()
    expect(outcome.state()).toBe('done')
  })

  test('stops the node if required entries are missing', async () => {
    await using world = await World.of(ids, { maxWindowBytes: 0 })
    world.isolate('c')
    watchOutcome(world.at('a').node.propose(text('x')))
    await world.settle()
    const lost = new RangeError('the log is shorter than it was')
    world.at('a').storage.reads.failure = lost
    world.heal()
    await world.tick(3)
    await expectFailed(world, 'a', lost)
  })
})

describe('startNode failures', () => {
  test('startNode() propagates storage errors', async () => {
    await using world = new World()
    const storage = new TestStorage(new Disk())
    storage.load = () => Promise.reject(broken)
    await expect(world.start('a', { membership: voters('a'), storage })).rejects.toBe(broken)
  })

  test('startNode() names the invalid option in its error', async () => {
    await using world = new World()
    await expect(world.start('a', { electionTicks: 0 })).rejects.toThrow(/electionTicks/)
    await expect(world.start('a', { heartbeatTicks: 10 })).rejects.toThrow(/heartbeatTicks/)
  })
})

describe('a node with checkInvariants', () => {
  test.each([true, false])(
    'checkInvariants controls whether the invariant checks run (enabled: %s)',
    async (checkInvariants) => {
      const found = new InvariantError('a term never decreases')
      const spy = vi.spyOn(CheckedRaft.prototype, 'tick').mockImplementation(() => {
        throw found
      })
      onTestFinished(() => spy.mockRestore())
      await using world = new World()
      await world.start('a', { membership: voters('a'), checkInvariants })
      await world.tick()
      if (checkInvariants) await expectFailed(world, 'a', found)
      else expect(world.at('a').node.status().role).toBe('leader')
      expect(spy).toHaveBeenCalledTimes(checkInvariants ? 1 : 0)
    },
  )
})

describe('a stopped node', () => {
  test('has no timer, and reports a thrown value that is not an error as an Error', async () => {
    await using world = await World.of(['a'])
    const { node, storage } = world.at('a')
    storage.appends.failure = 'EIO' as never
    watchOutcome(node.propose(text('x')))
    await world.settle()
    expect([await node.stopped, world.timers('a')]).toEqual([new Error('EIO'), []])
  })

  test('keeps the cause of its failure after it is closed', async () => {
    await using world = await World.of(['a'])
    const { node, machine, storage } = world.at('a')
    const cause = (machine.failure = new Error('poison'))
    watchOutcome(node.propose(text('x')))
    await world.settle()
    const append = vi.spyOn(storage, 'append')
    await node.close()
    await expect(node.read()).rejects.toMatchObject({ code: 'STOPPED', cause })
    expect(append).not.toHaveBeenCalled()
    expect(cause.message).toBe('poison (while applying log entry 3)')
    expect(cause.stack).toMatch(/^Error: poison \(while applying log entry 3\)\n\s+at /)
  })

  test('reports both errors if the trace throws while it reports the failure', async () => {
    const [bug, broken] = [new Error('bug'), new Error('broken')]
    await using world = await World.of(['a'], {
      trace({ type }) {
        if (type === 'node-failed') throw bug
      },
    })
    const { node, storage } = world.at('a')
    storage.appends.failure = broken
    watchOutcome(node.propose(text('x')))
    await world.settle()
    expect(await node.stopped).toMatchObject({ errors: [broken, bug] })
  })

  test('does not trace the failure of a write that was still running', async () => {
    await using world = await World.of(['a'])
    const { node, storage, events } = world.at('a')
    storage.appends.isShut = true
    watchOutcome(node.propose(text('x')))
    await world.settle()
    const closing = node.close()
    storage.appends.failure = new Error('EIO')
    storage.appends.open()
    await closing
    expect(events.map(({ type }) => type)).not.toContain('node-failed')
  })
})
