import { describe, expect, test } from 'vitest'
import { read, text, voters } from '../support/messages.ts'
import { ListMachine, watchOutcome, World } from '../support/world.ts'

const ids = ['a', 'b', 'c']

async function proposeAll(world: World, id: string, count: number): Promise<void> {
  for (let i = 0; i < count; i++) watchOutcome(world.at(id).node.propose(text(`${i}`)))
  await world.settle()
}

/** A state machine whose snapshot never completes, to simulate a very large state. */
class EndlessMachine extends ListMachine {
  chunksRead = 0
  override async *snapshot(): AsyncGenerator<Uint8Array> {
    for (;;) {
      this.chunksRead += 1
      yield new Uint8Array(1)
      await new Promise<void>((resolve) => {
        setTimeout(resolve)
      })
    }
  }
}

describe('graceful shutdown', () => {
  test('aborts a snapshot that is being taken', async () => {
    const stateMachine = new EndlessMachine()
    await using world = await World.of(['a'], { stateMachine, snapshotEntries: 3 })
    await proposeAll(world, 'a', 3)
    expect(stateMachine.chunksRead).toBeGreaterThan(0)
    await world.at('a').node[Symbol.asyncDispose]()
    await expect(world.at('a').node.stopped).resolves.toBe(null)
    expect(world.at('a').storage.disk.snapshot).toBe(null)
  })

  test('aborts a snapshot restore during startup', async () => {
    await using world = await World.of(['a'], { snapshotEntries: 3, keepEntries: 0 })
    await proposeAll(world, 'a', 3)
    const { disk } = world.at('a').storage
    await world.at('a').node[Symbol.asyncDispose]()
    const stop = new AbortController()
    stop.abort(new Error('asked to stop'))
    await expect(world.start('a', { signal: stop.signal }, disk)).rejects.toThrow('asked to stop')
  })
})

describe('taking snapshots', () => {
  test('keeps the last keepEntries log entries after a snapshot', async () => {
    await using world = await World.of(['a'], { snapshotEntries: 10, keepEntries: 3 })
    await proposeAll(world, 'a', 7)
    expect(world.at('a').storage.disk.snapshot).toBe(null)
    await proposeAll(world, 'a', 1)
    const { snapshot, entries } = world.at('a').storage.disk
    expect(snapshot?.meta.position).toEqual({ term: 2, index: 10 })
    expect(entries.map(({ index }) => index)).toEqual([8, 9, 10])
    expect(world.at('a').node.status()).toMatchObject({ snapshotIndex: 10, firstIndex: 8 })
  })

  test('keepBytes limits the size of the log retained after a snapshot', async () => {
    const options = { snapshotEntries: 10, keepEntries: 8, keepBytes: 1000 }
    await using world = await World.of(['a'], options)
    for (const size of [400, 400, 400, 400, 400, 400, 400, 0]) {
      watchOutcome(world.at('a').node.propose(new Uint8Array(size)))
      await world.settle()
    }
    const { snapshotIndex, firstIndex } = world.at('a').node.status()
    // Only the last three entries (400, 400 and 0 bytes) fit within keepBytes.
    expect([snapshotIndex, firstIndex]).toEqual([10, 8])
  })

  test('takes a snapshot once the applied commands exceed snapshotBytes', async () => {
    await using world = await World.of(['a'], { snapshotBytes: 1000, keepEntries: 0 })
    watchOutcome(world.at('a').node.propose(new Uint8Array(500)))
    await world.settle()
    const before = world.at('a').node.status().snapshotIndex
    watchOutcome(world.at('a').node.propose(new Uint8Array(600)))
    await world.settle()
    expect([before, world.at('a').node.status().snapshotIndex]).toEqual([0, 4])
  })

  test.each([
    ['plenty of', () => Infinity, 7],
    ['little', () => 1_000, 4],
    ['unknown', () => undefined, 4],
    ['unreadable', () => JSON.parse('') as number, 4],
  ])(
    'with %s free space, the log of large commands has its own limit',
    async (_, freeBytes, index) => {
      await using world = await World.of(['a'], { snapshotBytes: 1_000 })
      const { node, storage } = world.at('a')
      Object.assign(storage, { freeBytes })
      const indexes = new Set<number>()
      for (const bytes of [10_000, 11_000, 11_000, 11_000, 11_000]) {
        watchOutcome(node.propose(text('x'.repeat(bytes))))
        await world.settle()
        indexes.add(node.status().snapshotIndex)
      }
      expect([...indexes].slice(0, 2)).toEqual([3, index])
    },
  )

  test('defers a snapshot until the log has grown by the size of the previous snapshot', async () => {
    const options = { snapshotBytes: 1_000, keepEntries: 0 }
    await using world = await World.of(['a'], options)
    const indexAfter = async (bytes: number): Promise<number> => {
      watchOutcome(world.at('a').node.propose(text('x'.repeat(bytes))))
      await world.settle()
      return world.at('a').node.status().snapshotIndex
    }
    expect(await indexAfter(5_000)).toBe(3)
    expect(await indexAfter(4_000)).toBe(3)
    expect(await indexAfter(2_000)).toBe(5)
    const { disk } = world.at('a').storage
    await world.at('a').node[Symbol.asyncDispose]()
    await world.start('a', options, disk)
    await world.elect('a')
    expect(await indexAfter(10_000)).toBe(5)
    expect(await indexAfter(2_000)).toBe(8)
  })

  test('takes a snapshot after snapshotAgeMs only if there are new entries', async () => {
    await using world = await World.of(['a'], { snapshotAgeMs: 60_000, keepEntries: 0 })
    const { node } = world.at('a')
    await proposeAll(world, 'a', 1)
    world.timeMs = 59_999
    await world.tick()
    const before = node.status().snapshotIndex
    world.timeMs = 60_000
    await world.tick()
    const after = node.status().snapshotIndex
    world.timeMs = 200_000
    await world.tick(3)
    expect([before, after, node.status().snapshotIndex]).toEqual([0, 3, 3])
    await proposeAll(world, 'a', 1)
    expect(node.status().snapshotIndex).toBe(4)
  })

  test("a new leader's empty entry does not cause a snapshot after snapshotAgeMs", async () => {
    await using world = await World.of(['a', 'b', 'c'], { snapshotAgeMs: 60_000 })
    const indexes = () => [...world.members.values()].map(({ node }) => node.status().snapshotIndex)
    await proposeAll(world, 'a', 1)
    world.timeMs = 100_000
    await world.tick(2)
    world.timeMs = 200_000
    await world.elect('b')
    await world.tick(2)
    expect(indexes()).toEqual([3, 3, 3])
    await proposeAll(world, 'b', 1)
    await world.tick(2)
    expect(indexes()).toEqual([5, 5, 5])
  })

  test('snapshotAgeMs: 0 disables time-based snapshots', async () => {
    await using world = await World.of(['a'], { snapshotAgeMs: 0 })
    await proposeAll(world, 'a', 1)
    world.timeMs = 1e12
    await world.tick(3)
    expect(world.at('a').node.status().snapshotIndex).toBe(0)
  })

  test('a busy asynchronous state machine does not starve snapshots', async () => {
    await using world = await World.of(['a'], { snapshotEntries: 5, maxApplyBytes: 1 })
    const { machine, events } = world.at('a')
    machine.isAsync = true
    await proposeAll(world, 'a', 30)
    expect(events.find((event) => event.type === 'snapshot-taken')?.position.index).toBe(5)
  })

  test('starts the next snapshot only after the current snapshot completes', async () => {
    await using world = await World.of(['a'], { snapshotEntries: 5, keepEntries: 0 })
    const { storage, node } = world.at('a')
    storage.snapshotWrites.isShut = true
    await proposeAll(world, 'a', 5)
    expect(storage.writing).toBe(1)
    await proposeAll(world, 'a', 20)
    storage.snapshotWrites.open()
    await world.settle()
    expect(node.status().snapshotIndex).toBe(node.status().lastIndex)
  })

  test('concurrent snapshot() calls share one snapshot', async () => {
    await using world = await World.of(['a'])
    const { node, storage, events } = world.at('a')
    const taken = (): number => events.filter(({ type }) => type === 'snapshot-taken').length
    await proposeAll(world, 'a', 3)
    storage.snapshotWrites.isShut = true
    const first = watchOutcome(node.snapshot())
    await proposeAll(world, 'a', 2)
    const others = [1, 2, 3].map(() => watchOutcome(node.snapshot()))
    storage.snapshotWrites.open()
    await world.settle()
    expect(first.value()).toMatchObject({ position: { index: 5 } })
    for (const outcome of others) expect(outcome.value()).toMatchObject({ position: { index: 7 } })
    expect(taken()).toBe(2)
    const again = watchOutcome(node.snapshot())
    await world.settle()
    expect(again.value()).toMatchObject({ position: { index: 7 } })
    expect(taken()).toBe(2)
  })

  test('a snapshot excludes commands applied while it is being written', async () => {
    await using world = await World.of(['a'], { keepEntries: 0 })
    await proposeAll(world, 'a', 3)
    const { storage, node } = world.at('a')
    storage.snapshotWrites.isShut = true
    const outcome = watchOutcome(node.snapshot())
    await world.settle()
    await proposeAll(world, 'a', 2)
    storage.snapshotWrites.open()
    await world.settle()
    expect(outcome.value()?.position.index).toBe(5)
    const again = await world.restart('a')
    await world.elect('a')
    expect(again.machine.state).toEqual(['0', '1', '2', '0', '1'])
  })

  test('disposal waits for an in-progress snapshot write', async () => {
    await using world = await World.of(['a'])
    const { storage, node } = world.at('a')
    storage.snapshotWrites.isShut = true
    const taken = watchOutcome(node.snapshot())
    await world.settle()
    const disposed = watchOutcome(Promise.resolve(node[Symbol.asyncDispose]()))
    await world.settle()
    expect([storage.writing, disposed.state()]).toEqual([1, 'waiting'])
    storage.snapshotWrites.open()
    await world.settle()
    expect([storage.writing, disposed.state(), taken.state()]).toEqual([0, 'done', 'failed'])
  })
})

describe('sending and installing snapshots', () => {
  async function lagging(options = {}): Promise<World> {
    const world = await World.of(ids, { snapshotEntries: 5, keepEntries: 0, ...options })
    world.isolate('c')
    await proposeAll(world, 'a', 12)
    expect(world.at('a').node.status().firstIndex).toBeGreaterThan(4)
    return world
  }

  test('a follower that needs compacted entries catches up from a snapshot', async () => {
    await using world = await lagging()
    world.heal()
    await world.tick(5)
    expect(world.streams.map(({ to }) => to)).toEqual(['c'])
    expect(world.at('c').machine.state).toEqual(world.at('a').machine.state)
    await proposeAll(world, 'a', 2)
    expect(world.at('c').machine.state).toEqual(world.at('a').machine.state)
  })

  test('a follower finishes applying entries before restoring each received snapshot', async () => {
    await using world = await World.of(ids, { snapshotEntries: 5, keepEntries: 0 })
    const { machine, node } = world.at('c')
    machine.isAsync = true
    machine.applies.isShut = true
    await proposeAll(world, 'a', 3)
    for (let round = 0; round < 2; round++) {
      world.isolate('c')
      await proposeAll(world, 'a', 12)
      world.heal()
      await world.tick(5)
    }
    // The second snapshot must not replace the first before that one is restored.
    expect([world.streams.length, world.offsets.length, machine.state]).toEqual([2, 1, []])
    machine.applies.open()
    await world.tick(3)
    expect(machine.state).toEqual(world.at('a').machine.state)
    expect(node.status().appliedIndex).toBe(world.at('a').node.status().appliedIndex)
  })

  test('a follower can install a snapshot while it is still replaying its log', async () => {
    await using world = await World.of(ids, { snapshotEntries: 5, keepEntries: 0 })
    await proposeAll(world, 'a', 2)
    await world.tick(2)
    const { node, storage } = world.at('c')
    await node[Symbol.asyncDispose]()
    await proposeAll(world, 'a', 12)
    const again = await world.start('c', { snapshotEntries: 5, keepEntries: 0 }, storage.disk)
    again.storage.reads.isShut = true
    // The snapshot arrives while the follower is still reading its own log.
    await world.tick(6)
    expect(world.streams.map(({ to }) => to)).toContain('c')
    again.storage.reads.open()
    await world.tick(3)
    expect(again.events.filter(({ type }) => type === 'node-failed')).toEqual([])
    expect(again.machine.state).toEqual(world.at('a').machine.state)
  })

  test('an interrupted snapshot transfer is retried', async () => {
    await using world = await lagging()
    let attempts = 0
    world.breaks = () => (++attempts < 3 ? new Error('cut') : null)
    world.heal()
    await world.tick(10)
    expect(attempts).toBe(3)
    expect(world.at('c').machine.state).toEqual(world.at('a').machine.state)
    expect(world.at('c').events.some(({ type }) => type === 'node-failed')).toBe(false)
  })

  test('an interrupted snapshot transfer resumes from the last stored byte', async () => {
    await using world = await lagging()
    let attempts = 0
    world.breaks = () => (++attempts < 4 ? new Error('cut') : null)
    world.heal()
    await world.tick(12)
    // Each attempt advances by three bytes. Seven bytes arrive, but the receiver buffers the last
    // four in case they are the trailing checksum.
    expect(world.offsets).toEqual([0, 3, 6, 9])
    expect(world.at('c').machine.state).toEqual(world.at('a').machine.state)
    expect(world.at('c').storage.unfinished).toEqual([])
  })

  test('a snapshot stream that starts at an offset that was not requested is rejected', async () => {
    await using world = await lagging()
    const receiver = world.receiver('c')
    const { onSnapshot } = receiver
    receiver.onSnapshot = (message, open) =>
      onSnapshot(message, async (held) => ({ ...(await open(held)), offset: 1 }))
    world.heal()
    await world.tick(4)
    expect(world.streams.length).toBeGreaterThan(0)
    expect(world.at('c').storage.disk.snapshot).toBeNull()
    receiver.onSnapshot = onSnapshot
    await world.tick(20)
    expect(world.at('c').machine.state).toEqual(world.at('a').machine.state)
  })

  test('the snapshot reader is closed if a transfer fails before reading any data', async () => {
    await using world = await lagging()
    const { storage } = world.at('a')
    let attempts = 0
    world.breaks = () => (++attempts === 1 ? new Error('cut') : null)
    world.abandons = () => (attempts === 2 ? 'opened' : null)
    world.heal()
    await world.tick(8)
    expect(world.offsets).toEqual([0, 3])
    expect(storage.reading).toBe(0)
    expect(world.at('c').machine.state).toEqual(world.at('a').machine.state)
  })

  test('the snapshot reader is closed if a transfer fails while opening the snapshot', async () => {
    await using world = await lagging()
    const { storage } = world.at('a')
    let attempts = 0
    world.breaks = () => (++attempts === 1 ? new Error('cut') : null)
    world.heal()
    await world.tick(2)
    expect(attempts).toBe(1)
    storage.snapshotReads.isShut = true
    world.abandons = () => 'opening'
    await world.tick(4)
    expect(storage.snapshotReads.waiting).toBeGreaterThan(0)
    world.abandons = () => null
    storage.snapshotReads.open()
    await world.settle()
    expect(storage.reading).toBe(0)
    await world.tick(8)
    expect(world.at('c').machine.state).toEqual(world.at('a').machine.state)
  })

  test('a snapshot transfer restarts from the beginning if the snapshot data has changed', async () => {
    await using world = await lagging()
    let attempts = 0
    world.breaks = () => {
      attempts += 1
      if (attempts === 1) return new Error('cut')
      // Encode the same state differently, as another leader might.
      const { disk } = world.at('a').storage
      const { meta, bytes } = disk.snapshot!
      disk.snapshot = { meta, bytes: text(` ${read(bytes)}`) }
      return null
    }
    world.heal()
    await world.tick(12)
    expect(world.offsets).toEqual([0, 0])
    expect(world.at('c').machine.state).toEqual(world.at('a').machine.state)
  })

  test('a partially received snapshot expires after partialSnapshotTicks', async () => {
    await using world = await lagging({ partialSnapshotTicks: 20 })
    world.breaks = () => new Error('cut')
    world.heal()
    await world.tick(3)
    expect(world.at('c').storage.unfinished.length).toBeGreaterThan(0)
    world.isolate('c')
    await world.tick(30)
    expect(world.at('c').storage.unfinished).toEqual([])
    world.breaks = () => null
    world.heal()
    await world.tick(12)
    expect(world.offsets.at(-1)).toBe(0)
    expect(world.at('c').machine.state).toEqual(world.at('a').machine.state)
  })

  test('a corrupted snapshot transfer is discarded and restarted', async () => {
    await using world = await lagging()
    let attempts = 0
    world.alters = () => ++attempts === 1
    world.heal()
    await world.tick(8)
    expect(world.offsets).toEqual([0, 0])
    expect(world.at('c').storage.unfinished).toEqual([])
    expect(world.at('c').machine.state).toEqual(world.at('a').machine.state)
    expect(world.at('c').events.some(({ type }) => type === 'node-failed')).toBe(false)
  })

  test("a stalled snapshot transfer from the old leader does not block the new leader's snapshot", async () => {
    await using world = await lagging()
    world.stalls = ({ from }) => from === 'a'
    world.heal()
    await world.tick(3)
    world.isolate('a')
    await world.tick(60, ['b', 'c'])
    expect(world.streams.map(({ from }) => from)).toEqual(['a', 'b'])
    expect(world.at('c').machine.state).toEqual(world.at('b').machine.state)
  })

  test('the leader defers taking a new snapshot while sending the current snapshot', async () => {
    await using world = await lagging()
    const before = world.at('a').node.status().snapshotIndex
    world.at('c').storage.snapshotWrites.isShut = true
    world.heal()
    await world.tick(3)
    await proposeAll(world, 'a', 9)
    expect(world.at('a').node.status().snapshotIndex).toBe(before)
    await proposeAll(world, 'a', 5)
    expect(world.at('a').node.status().snapshotIndex).toBeGreaterThan(before)
    world.at('c').storage.snapshotWrites.open()
    await world.tick(5)
  })

  test('a follower restores a received snapshot after a restart', async () => {
    await using world = await lagging()
    world.at('c').storage.snapshotReads.isShut = true
    world.heal()
    await world.tick(5)
    expect(world.at('c').storage.disk.snapshot).not.toBe(null)
    expect(world.at('c').machine.state).toEqual([])
    world.at('c').storage.snapshotReads.open()
    const again = await world.restart('c')
    await world.tick(3)
    expect(again.machine.state).toEqual(world.at('a').machine.state)
  })

  test('the leader does not compact past a snapshot that it is still sending', async () => {
    await using world = await lagging()
    world.at('c').storage.snapshotWrites.isShut = true
    world.heal()
    await world.tick(3)
    const { index } = world.streams.at(-1)!.meta.position
    await proposeAll(world, 'a', 30)
    expect(world.at('a').node.status().snapshotIndex).toBeGreaterThan(index)
    expect(world.at('a').node.status().firstIndex).toBeLessThanOrEqual(index + 1)
    world.at('c').storage.snapshotWrites.open()
    await world.tick(5)
    expect(world.streams.filter(({ to }) => to === 'c')).toHaveLength(1)
    expect(world.at('c').machine.state).toEqual(world.at('a').machine.state)
  })
})

describe('restarts', () => {
  test('a node replays the log entries after its snapshot', async () => {
    await using world = await World.of(['a'], { snapshotEntries: 5, keepEntries: 2 })
    await proposeAll(world, 'a', 9)
    const before = world.at('a').machine.state
    const again = await world.restart('a', { membership: voters('a') })
    await world.elect('a')
    expect(again.machine.state).toEqual(before)
  })

  test("a restarted node does not reapply commands up to the state machine's durableIndex", async () => {
    await using world = await World.of(['a'], { snapshotEntries: 5, keepEntries: 2 })
    await proposeAll(world, 'a', 9)
    await proposeAll(world, 'a', 2)
    expect(world.at('a').node.status().snapshotIndex).toBe(11)
    const machine = new ListMachine()
    machine.state = [...world.at('a').machine.state]
    machine.durableIndex = world.at('a').node.status().appliedIndex
    const { node } = await world.restart('a', { stateMachine: machine })
    await world.elect('a')
    expect(machine.applied).toEqual([])
    const outcome = watchOutcome(node.propose(text('next')))
    await world.settle()
    expect(outcome.value()).toMatchObject({ result: 'next is number 12' })
  })

  test('the cluster continues after a restart of all nodes', async () => {
    await using world = await World.of(ids)
    await proposeAll(world, 'b', 5)
    await world.tick(2)
    for (const id of ids) await world.restart(id)
    await world.elect('c')
    const outcome = watchOutcome(world.at('a').node.propose(text('after')))
    await world.tick(2)
    expect(outcome.value()).toMatchObject({ result: 'after is number 6' })
  })

  test('the initial membership is ignored after the first start', async () => {
    await using world = await World.of(['a'])
    await world.restart('a', { membership: voters('x', 'y', 'z') })
    expect(world.at('a').node.status().membership).toEqual(voters('a'))
  })

  test('a node started without a membership stays idle', async () => {
    await using world = new World()
    const { node } = await world.start('a')
    await world.tick(50)
    expect(node.status()).toMatchObject({ role: 'follower', term: 0, lastIndex: 0 })
  })
})

test('snapshot() rejects with UNAVAILABLE before any entry is applied', async () => {
  await using world = new World()
  const { node } = await world.start('a')
  const outcome = watchOutcome(node.snapshot())
  await world.settle()
  expect(outcome.error()).toMatchObject({ code: 'UNAVAILABLE' })
})

test('keepBytes never compacts the log beyond the snapshot', async () => {
  await using world = await World.of(['a'], { keepBytes: 1 })
  const { node, storage } = world.at('a')
  storage.snapshotWrites.isShut = true
  const outcome = watchOutcome(node.snapshot())
  await world.settle()
  await proposeAll(world, 'a', 5)
  storage.snapshotWrites.open()
  await world.settle()
  expect([outcome.value()?.position.index, node.status().firstIndex]).toEqual([2, 3])
})

test('the warning about a failed snapshot has its own code', async () => {
  const codes: unknown[] = []
  const stateMachine = Object.assign(new ListMachine(), { snapshot: () => Promise.reject('busy') })
  const onWarning = (_: string, code?: string) => codes.push(code)
  await using _ = await World.of(['a'], { stateMachine, onWarning, snapshotEntries: 1 })
  expect(codes).toEqual(['SNAPSHOT_FAILED'])
})
