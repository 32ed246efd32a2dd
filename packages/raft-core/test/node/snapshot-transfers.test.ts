import { describe, expect, test, vi } from 'vitest'
import type { OpenSnapshot } from '../../src/contracts/transport.ts'
import { NOTHING_HELD, withChecksum } from '../../src/node/snapshots/snapshot-stream.ts'
import { DurableListMachine } from '../support/durable-machine.ts'
import {
  appendEntries,
  type At,
  commands,
  installSnapshot,
  text,
  voters,
} from '../support/messages.ts'
import { SyncedListMachine } from '../support/synced-machine.ts'
import { Gate, ListMachine, TestStorage, watchOutcome, World } from '../support/world.ts'

const ids = ['a', 'b', 'c']
const BROKEN = new Error('the disk is broken')
const CUT = new Error('cut')

const storingNoIndex = (machine: SyncedListMachine): SyncedListMachine =>
  Object.defineProperty(machine, 'durableIndex', { get: () => 0, set() {} })

describe('the receiver of a snapshot', () => {
  async function* data(failure?: Error): AsyncGenerator<Uint8Array> {
    yield text('["from the leader"]')
    if (failure) throw failure
  }
  const sends =
    (failure?: Error): OpenSnapshot =>
    async () => ({ offset: 0, chunks: withChecksum(data(failure), { ...NOTHING_HELD }) })
  const hangs: OpenSnapshot = () => new Promise(() => {})

  /** Starts only node a. The tests send the messages of its leader b. */
  async function startFollower(stateMachine = new ListMachine()): Promise<World> {
    const world = new World()
    await world.start('a', { membership: voters(...ids), stateMachine, partialSnapshotTicks: 5 })
    return world
  }

  async function offer(world: World, open: OpenSnapshot, at: At = [2, 3], fields = {}) {
    const message = { ...installSnapshot({ from: 'b', term: 3, at }), ...fields }
    const outcome = watchOutcome(world.receiver('a').onSnapshot(message, open))
    await world.settle()
    return outcome
  }

  async function catchUpFromLog(world: World): Promise<void> {
    const entries = commands(2, 2, 2)
    await world.deliver(appendEntries({ from: 'b', term: 3, prev: [1, 1], entries, commit: 3 }))
    await world.tick()
  }

  test.each<[string, OpenSnapshot]>([
    ['cannot be opened', () => Promise.reject(CUT)],
    ['breaks', sends(CUT)],
  ])('reports why the stream %s, and accepts the next one', async (_, open) => {
    await using world = await startFollower()
    for (let attempt = 0; attempt < 5; attempt++)
      expect((await offer(world, open)).error()).toBe(CUT)
    expect((await offer(world, sends())).state()).toBe('done')
    expect(world.at('a').machine.state).toEqual(['from the leader'])
  })

  test('rejects a stream that starts at an offset that it did not request', async () => {
    await using world = await startFollower()
    const outcome = await offer(world, async () => ({ offset: 1, chunks: data() }))
    expect(String(outcome.error())).toContain('starts at byte 1, but this node has 0 bytes')
  })

  test('abandons a transfer when its sender starts another', async () => {
    await using world = await startFollower()
    const [first, second] = [await offer(world, hangs), await offer(world, sends())]
    expect(String(first.error())).toContain('restarted the snapshot transfer')
    expect(second.state()).toBe('done')
  })

  test('continues a transfer while it has no leader, and abandons it when it closes', async () => {
    await using world = await startFollower()
    const outcome = await offer(world, hangs)
    await world.tick(25)
    expect([world.at('a').node.status().leader, outcome.state()]).toEqual([null, 'waiting'])
    await Promise.all([world.at('a').node.close(), world.settle()])
    expect(outcome.error()).toMatchObject({ code: 'STOPPED' })
  })

  test('does not open a queued transfer that an earlier one has made unnecessary', async () => {
    await using world = await startFollower()
    const { snapshotWrites } = world.at('a').storage
    snapshotWrites.isShut = true
    await offer(world, sends())
    const open = vi.fn<OpenSnapshot>()
    const queued = await offer(world, open)
    snapshotWrites.open()
    await world.settle()
    expect([queued.state(), open.mock.calls]).toEqual(['done', []])
  })

  test('rejects further transfers while several are waiting for the disk', async () => {
    await using world = await startFollower()
    world.at('a').storage.snapshotWrites.isShut = true
    for (let attempt = 0; attempt < 4; attempt++) await offer(world, sends())
    expect(String((await offer(world, sends())).error())).toContain('still being stored')
  })

  test('keeps its state if it catches up from the log during the transfer', async () => {
    await using world = await startFollower()
    const { storage, machine } = world.at('a')
    storage.snapshotWrites.isShut = true
    await offer(world, sends())
    await catchUpFromLog(world)
    storage.snapshotWrites.open()
    await world.settle()
    expect(machine.state).toEqual(['2/2', '2/3'])
  })

  test.each<[At, number]>([
    [[2, 3], 15],
    [[2, 4], 0],
    [[3, 3], 0],
  ])('resumes a partial snapshot only at the same position (%j)', async (at, bytes) => {
    await using world = await startFollower()
    await offer(world, sends(CUT))
    const open = vi.fn<OpenSnapshot>(hangs)
    await offer(world, open, at)
    expect(open.mock.calls[0]?.[0].bytes).toBe(bytes)
  })

  test('keeps a partial snapshot for exactly partialSnapshotTicks', async () => {
    await using world = await startFollower()
    await offer(world, sends(CUT))
    await world.tick(4)
    expect(world.at('a').storage.unfinished).not.toEqual([])
    await world.tick()
    expect(world.at('a').storage.unfinished).toEqual([])
  })

  test('keeps an expired partial snapshot while the transfer is being resumed', async () => {
    await using world = await startFollower()
    await offer(world, sends(CUT))
    await offer(world, hangs)
    await world.tick(6)
    expect(world.at('a').storage.unfinished).not.toEqual([])
  })

  test('discards a partial snapshot once it has caught up from the log', async () => {
    await using world = await startFollower()
    await offer(world, sends(CUT))
    await catchUpFromLog(world)
    expect(world.at('a').storage.unfinished).toEqual([])
  })

  test('gives a durable state machine a new stream if the transfer starts again', async () => {
    const machine = new DurableListMachine()
    await using world = await startFollower(machine)
    await offer(world, sends(CUT))
    await offer(world, sends())
    await offer(world, sends(), [2, 9])
    expect(machine.received).toEqual([expect.any(Error), 'stored', 'stored'])
    expect(machine.state).toEqual(['from the leader'])
  })

  test('keeps no partial snapshot for a stream that breaks before its first byte', async () => {
    const machine = new DurableListMachine()
    await using world = await startFollower(machine)
    const chunks = { [Symbol.asyncIterator]: () => ({ next: () => Promise.reject(CUT) }) }
    await offer(world, async () => ({ offset: 0, chunks }))
    expect(machine.received).toEqual([expect.any(Error)])
  })

  test('stops if a durable state machine fails while it waits for a transfer to resume', async () => {
    const write = Object.assign(new Gate(), { isShut: true, failure: BROKEN })
    const machine = new DurableListMachine()
    const writeSnapshot = machine.writeSnapshot.bind(machine)
    machine.writeSnapshot = (...args) => Promise.race([writeSnapshot(...args), write.pass()])
    await using world = await startFollower(machine)
    const stopped = watchOutcome(world.at('a').node.stopped)
    await offer(world, sends(CUT))
    write.open()
    await world.settle()
    expect(stopped.value()).toBe(BROKEN)
  })

  test('discards an expired partial snapshot of a database', async () => {
    await using world = await startFollower(new SyncedListMachine())
    await offer(world, sends(CUT))
    await world.tick(5)
    expect(world.at('a').storage.unfinished).toEqual([])
  })

  test('waits for its own snapshot before it stores the received one', async () => {
    await using world = await startFollower()
    const { node, storage, machine } = world.at('a')
    storage.snapshotWrites.isShut = true
    watchOutcome(node.snapshot())
    await world.settle()
    const open = vi.fn<OpenSnapshot>(sends())
    await offer(world, open)
    expect(open).not.toHaveBeenCalled()
    storage.snapshotWrites.open()
    await world.settle()
    expect(machine.state).toEqual(['from the leader'])
  })

  test('restores the received snapshot before it takes its own', async () => {
    await using world = await startFollower()
    const { node, storage } = world.at('a')
    storage.snapshotWrites.isShut = true
    await offer(world, sends())
    const taken = watchOutcome(node.snapshot())
    storage.snapshotWrites.open()
    await world.settle()
    expect(taken.value()?.position.index).toBe(3)
    expect((await world.restart('a')).machine.state).toEqual(['from the leader'])
  })

  test('does not apply commands that the snapshot includes, nor copy that state early', async () => {
    const machine = new ListMachine()
    machine.restore = async (chunks) => {
      for await (const _ of chunks);
      Object.assign(machine, { durableIndex: 6, state: ['six'] })
    }
    await using world = await startFollower(machine)
    const { node } = world.at('a')
    const commit = (prev: At, count: number) => {
      const entries = commands(prev[1] + 1, ...Array<number>(count).fill(3))
      const envelope = { from: 'b', term: 3, commit: prev[1] + count }
      return world.deliver(appendEntries({ ...envelope, prev, entries }))
    }
    await offer(world, sends())
    await commit([2, 3], 1)
    const taken = watchOutcome(node.snapshot())
    await world.settle()
    expect([node.status().appliedIndex, taken.state()]).toEqual([4, 'waiting'])
    await commit([3, 4], 3)
    expect([machine.state, taken.value()?.position.index]).toEqual([['six', '3/7'], 6])
  })

  test('does not apply entries that it had read before the snapshot arrived', async () => {
    await using world = await startFollower()
    const { node, machine } = world.at('a')
    machine.isAsync = machine.applies.isShut = true
    const entries = commands(2, 2, 3)
    await world.deliver(appendEntries({ from: 'b', term: 3, prev: [1, 1], entries, commit: 3 }))
    await offer(world, sends(), [3, 9])
    machine.applies.open()
    await world.settle()
    const next = { entries: commands(10, 3), commit: 10 }
    await world.deliver(appendEntries({ from: 'b', term: 3, prev: [3, 9], ...next }))
    expect([machine.state, node.status().appliedIndex]).toEqual([['from the leader', '3/10'], 10])
  })

  test('does not expect the commands from before the snapshot when it restarts', async () => {
    await using world = await startFollower(storingNoIndex(new SyncedListMachine()))
    await catchUpFromLog(world)
    await offer(world, sends(), [3, 9])
    const { database } = world.at('a').machine as SyncedListMachine
    const stateMachine = storingNoIndex(new SyncedListMachine(database))
    const { machine, warnings } = await world.restart('a', { stateMachine })
    expect([machine.state, warnings]).toEqual([['from the leader'], []])
  })

  test('does not warn about a snapshot that ends exactly at its index', async () => {
    const machine = new ListMachine()
    const restore = machine.restore.bind(machine)
    machine.restore = (chunks) => restore(chunks).then(() => void (machine.durableIndex = 3))
    await using world = await startFollower(machine)
    await offer(world, sends())
    expect([world.at('a').node.status().appliedIndex, world.at('a').warnings]).toEqual([3, []])
  })

  describe('with a full disk', () => {
    async function rejectOnce(): Promise<World> {
      const world = await startFollower()
      const { snapshotWrites } = world.at('a').storage
      snapshotWrites.failure = Object.assign(new Error('full'), { code: 'ENOSPC' })
      expect(String((await offer(world, sends())).error())).toContain('[retry-after-ms=1000]')
      snapshotWrites.failure = null
      return world
    }

    test('reports the remaining delay, and accepts a transfer when it has passed', async () => {
      await using world = await rejectOnce()
      await world.tick(7)
      expect(String((await offer(world, sends())).error())).toContain('[retry-after-ms=300]')
      await world.tick(3)
      expect((await offer(world, sends())).state()).toBe('done')
      expect(world.at('a').node.status()).not.toHaveProperty('snapshotFailure')
    })

    test('stops reporting the failure once it has caught up from the log', async () => {
      await using world = await rejectOnce()
      await catchUpFromLog(world)
      expect(world.at('a').node.status()).not.toHaveProperty('snapshotFailure')
    })
  })

  test.each([ListMachine, DurableListMachine])(
    'stops if the snapshot of a %o cannot be written',
    async (Machine) => {
      const machine = Object.assign(new Machine(), { writeSnapshot: () => Promise.reject(BROKEN) })
      await using world = await startFollower(machine)
      const { node, storage } = world.at('a')
      storage.snapshotWrites.failure = BROKEN
      const stopped = watchOutcome(node.stopped)
      await offer(world, sends())
      expect(stopped.value()).toBe(BROKEN)
    },
  )

  test('ignores an offer that arrives without its data', async () => {
    await using world = await startFollower()
    await world.deliver(installSnapshot({ from: 'b', term: 3, at: [2, 3] }))
    expect(world.at('a').node.status()).toMatchObject({ term: 1, lastIndex: 1 })
  })

  test("rejects a group's snapshot", async () => {
    await using world = await startFollower()
    const outcome = await offer(world, sends(), [2, 3], { groups: Uint8Array.of(1) })
    expect(outcome.error()).toMatchObject({ code: 'UNAVAILABLE' })
  })
})

describe('the sender of a snapshot', () => {
  async function fallBehind(world: World): Promise<void> {
    world.isolate('c')
    for (let n = 0; n < 12; n++) watchOutcome(world.at('a').node.propose(text(`${n}`)))
    await world.settle()
    world.heal()
  }

  async function lagBehind(create = (_id: string) => new ListMachine()): Promise<World> {
    const world = new World()
    const options = { membership: voters(...ids), snapshotEntries: 5, keepEntries: 0 }
    for (const id of ids) await world.start(id, { ...options, stateMachine: create(id) })
    await world.elect('a')
    await fallBehind(world)
    return world
  }

  const failuresOf = (world: World): readonly string[] =>
    world
      .at('a')
      .events.flatMap((event) => (event.type === 'snapshot-send-failed' ? String(event.cause) : []))

  test.each(['opened', 'read'])('stops if its own snapshot cannot be %s', async (step) => {
    await using world = await lagBehind()
    const { node, storage } = world.at('a')
    const chunks = { [Symbol.asyncIterator]: () => ({ next: () => Promise.reject(BROKEN) }) }
    const { meta } = storage.disk.snapshot!
    storage.readSnapshot = async () =>
      step === 'opened' ? Promise.reject(BROKEN) : { meta, bytes: 9, chunks }
    const stopped = watchOutcome(node.stopped)
    await world.tick(5)
    expect(stopped.value()).toBe(BROKEN)
  })

  test.each(['missing', 'newer'])('retries if the snapshot that it opens is %s', async (kind) => {
    await using world = await lagBehind()
    const { storage } = world.at('a')
    const stored = (await storage.readSnapshot())!
    const newer = { ...stored, meta: { ...stored.meta, position: { term: 2, index: 99 } } }
    vi.spyOn(storage, 'readSnapshot').mockResolvedValueOnce(kind === 'newer' ? newer : null)
    await world.tick(8)
    expect(failuresOf(world)).toEqual([expect.stringContaining('replaced by a newer one')])
    expect(storage.reading).toBe(kind === 'newer' ? 0 : 1)
    expect(world.at('c').machine.state).toHaveLength(12)
  })

  test('does not abort a slow transfer that makes progress', async () => {
    await using world = await lagBehind()
    watchOutcome(world.at('a').node.reconfigure({ electionTicks: 2 }))
    const [receiver, link] = [world.receiver('c'), new Gate()]
    const { onSnapshot } = receiver
    async function* slowly(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
      for await (const chunk of chunks) {
        link.isShut = true
        await link.pass()
        yield chunk
      }
    }
    receiver.onSnapshot = (message, open) =>
      onSnapshot(message, async (held) => ({
        offset: 0,
        chunks: slowly((await open(held)).chunks),
      }))
    // The transfer would count as stalled after 60 ticks.
    for (const ticks of [50, 20, 5]) {
      await world.tick(ticks)
      link.open()
    }
    await world.settle()
    expect([failuresOf(world), world.at('c').machine.state.length]).toEqual([[], 12])
  })

  test('reports the bytes of an earlier attempt as sent', async () => {
    await using world = await lagBehind()
    world.breaks = () => CUT
    world.stalls = () => world.streams.length === 2
    await world.tick(8)
    expect(world.at('a').node.status().peers[1]?.snapshot?.sentBytes).toBe(3)
  })

  test('sends snapshots only to the follower that needs them, one at a time', async () => {
    await using world = await lagBehind()
    world.stalls = () => true
    await world.tick(5)
    world.receiver('a').onUnreachable('c')
    await world.tick(5)
    expect(world.streams.map(({ to }) => to)).toEqual(['c'])
  })

  test('forgets failed transfers once the follower has caught up', async () => {
    await using world = await lagBehind()
    world.abandons = () => (world.streams.length === 7 ? null : 'opened')
    await world.tick(80)
    expect(world.at('c').machine.state).toHaveLength(12)
    await fallBehind(world)
    await world.tick(10)
    expect(world.streams.length).toBeGreaterThan(7 + 2)
  })

  test.each([
    ['both nodes support', 'ac', [text('c')]],
    ['only the follower supports', 'c', [undefined]],
    ['only the leader supports', 'a', [undefined]],
  ])("reads relative to the follower's state if %s that", async (_, supporting, expected) => {
    await using world = await lagBehind((id) =>
      Object.assign(
        new DurableListMachine(),
        supporting.includes(id) ? { snapshotBase: () => text(id) } : {},
      ),
    )
    const readSnapshot = vi.spyOn(world.at('a').machine as DurableListMachine, 'readSnapshot')
    await world.tick(5)
    expect(readSnapshot.mock.calls).toEqual([expected])
  })

  test('outside a group keeps its copy of a database for the next follower', async () => {
    await using world = await lagBehind(() => new SyncedListMachine())
    await world.tick(30)
    expect(world.at('c').machine.state).toHaveLength(12)
    expect(world.at('a').storage.disk.snapshot?.bytes.length).toBeGreaterThan(0)
  })

  test('does not copy a database again until the delay after a failure has passed', async () => {
    await using world = await lagBehind(() => new SyncedListMachine())
    const { machine, warnings } = world.at('a')
    Object.assign(machine, { canSnapshot: () => false })
    await world.tick(20)
    expect(warnings).toEqual([expect.stringContaining('canSnapshot returned false')])
    Object.assign(machine, { canSnapshot: () => true })
    world.timeMs += 1_000
    await world.tick(3)
    expect(world.at('c').machine.state).toHaveLength(12)
  })
})

describe('the log is compacted while it is being read', () => {
  const OPTIONS = { snapshotEntries: 9, keepEntries: 0, maxWindowBytes: 0 }

  async function write(world: World, count: number): Promise<void> {
    for (let n = 0; n < count; n++) watchOutcome(world.at('a').node.propose(text(`${n}`)))
    await world.tick()
  }

  test('for a follower, which then receives a snapshot', async () => {
    await using world = await World.of(ids, OPTIONS)
    const { reads } = world.at('a').storage
    world.isolate('c')
    await write(world, 2)
    reads.isShut = true
    world.heal()
    await world.tick(3)
    expect(reads.waiting).toBe(1)
    await write(world, 8)
    reads.open()
    await world.tick(5)
    expect(world.at('c').machine.state).toHaveLength(10)
  })

  test('for a replay, which then continues from the snapshot', async () => {
    await using world = await World.of(ids, OPTIONS)
    await write(world, 2)
    await world.at('c').node.close()
    await write(world, 8)
    const storage = new TestStorage(world.at('c').storage.disk)
    // The start itself reads a sample of the entries.
    const starting = world.restart('c', { storage })
    vi.spyOn(storage.disk, 'read').mockImplementationOnce((...range) => {
      storage.reads.isShut = true
      return storage.disk.read(...range)
    })
    const { machine, node } = await starting
    await world.tick(5)
    const before = node.status()
    storage.reads.open()
    await world.settle()
    expect([before.firstIndex, before.isRestoring]).toEqual([13, true])
    expect([machine.state, machine.applied]).toEqual([world.at('a').machine.state, []])
  })
})
