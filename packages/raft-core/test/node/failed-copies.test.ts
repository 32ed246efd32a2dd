import { describe, expect, test, vi } from 'vitest'
import { text, voters } from '../support/messages.ts'
import { SyncedListMachine } from '../support/synced-machine.ts'
import { Gate, ListMachine, watchOutcome, World } from '../support/world.ts'

/** With these options, a copy stalls after 60 ticks, and is first abandoned after 120. */
const OPTIONS = { membership: voters('a'), electionTicks: 2, snapshotEntries: 4, keepEntries: 0 }

async function write(world: World, count: number): Promise<void> {
  for (let n = 0; n < count; n++) {
    watchOutcome(world.at('a').node.propose(text('x')))
    await world.settle()
  }
}

test.each([ListMachine, SyncedListMachine])(
  'a copy of a %o that does not fit on the disk is discarded and reported until one succeeds',
  async (Machine) => {
    await using world = new World()
    const { node, storage, machine, warnings } = await world.start('a', {
      membership: voters('a'),
      stateMachine: new Machine(),
    })
    const cause = Object.assign(new Error('no space left on device'), { code: 'ENOSPC' })
    storage.snapshotWrites.failure = new Error('cannot write', { cause })
    const failed = watchOutcome(node.snapshot())
    await write(world, 2)
    expect(failed.error()).toMatchObject({ code: 'UNAVAILABLE' })
    expect(machine.state).toHaveLength(2)
    expect(warnings).toEqual([expect.stringContaining('the disk has no space')])
    expect(node.status().snapshotFailure).toContain('the disk has no space')

    storage.snapshotWrites.failure = null
    watchOutcome(node.snapshot())
    await world.settle()
    expect(node.status().snapshotFailure).toBeUndefined()
  },
)

const FULL = Object.assign(new Error('no space left on device'), { code: 'ENOSPC' })

test('the delay after a failed snapshot is short again once a snapshot has succeeded', async () => {
  await using world = await World.of(['a'])
  const { node, storage, warnings } = world.at('a')
  for (const failure of [FULL, FULL, null, FULL]) {
    storage.snapshotWrites.failure = failure
    await write(world, 1)
    await Promise.allSettled([node.snapshot(), world.settle()])
  }
  const delays = warnings.map((warning) => /for (\d+) ms/.exec(warning)?.[1])
  expect(delays).toEqual(['1000', '2000', '1000'])
})

test.each([
  ['before reading it', 0],
  ['without closing it', 1],
])("the state machine's stream is closed if the storage rejects it %s", async (_, reads) => {
  let open = 0
  async function* chunks(): AsyncGenerator<Uint8Array> {
    try {
      yield* [text('['), text(']')]
    } finally {
      open -= 1
    }
  }
  const begin = () => ((open += 1), chunks())
  for (const snapshot of [begin, async () => begin()]) {
    await using world = await World.of(['a'], {
      stateMachine: Object.assign(new ListMachine(), { snapshot }),
    })
    const { node, storage } = world.at('a')
    storage.writeSnapshot = async (_meta, stream) => {
      if (reads > 0) await stream[Symbol.asyncIterator]().next()
      throw FULL
    }
    const request = watchOutcome(node.snapshot())
    await world.settle()
    expect([request.state(), open]).toEqual(['failed', 0])
  }
})

describe.each([ListMachine, SyncedListMachine])(
  'a follower with a %o and a full disk',
  (Machine) => {
    async function lagBehind(): Promise<World> {
      const world = new World()
      const options = { ...OPTIONS, electionTicks: 10, membership: voters('a', 'b', 'c') }
      for (const id of ['a', 'b', 'c'])
        await world.start(id, { ...options, stateMachine: new Machine() })
      await world.elect('a')
      world.isolate('c')
      await write(world, 10)
      world.at('c').storage.snapshotWrites.failure = FULL
      world.streams.length = 0
      world.heal()
      return world
    }

    test('keeps running, delays the leader, and catches up when it has space', async () => {
      await using world = await lagBehind()
      const { node, storage, machine, warnings } = world.at('c')
      await world.tick(100)
      const delays = warnings.map((warning) => /no space.* in (\d+) ms/.exec(warning)?.[1])
      expect(delays).toEqual(['1000', '2000', '4000', '8000'])
      expect(world.streams).toHaveLength(4)
      expect(node.status().snapshotFailure).toContain('the disk has no space')

      storage.snapshotWrites.failure = null
      await world.tick(80)
      expect(machine.state).toHaveLength(10)
      expect(node.status().snapshotFailure).toBeUndefined()
    })

    test('accepts no data from a sender that does not know the delay', async () => {
      await using world = await lagBehind()
      await world.tick(5)
      const open = vi.fn()
      const offer = watchOutcome(world.receiver('c').onSnapshot(world.streams[0]!, open))
      await world.settle()
      expect(String(offer.error())).toMatch(/no space.*\[retry-after-ms=\d+\]/)
      expect(open).not.toHaveBeenCalled()
    })
  },
)

describe('a snapshot stream that produces nothing', () => {
  async function stall(isLive = false) {
    const world = new World()
    const gate = Object.assign(new Gate(), { isShut: true, isClosed: false })
    async function* chunks(): AsyncGenerator<Uint8Array> {
      try {
        await gate.pass()
        yield text('[]')
      } finally {
        gate.isClosed = true
      }
    }
    const snapshot = isLive ? chunks : () => chunks()
    const stateMachine = Object.assign(new SyncedListMachine(), { snapshot })
    const member = await world.start('a', { ...OPTIONS, stateMachine })
    const request = watchOutcome(member.node.snapshot())
    await world.settle()
    return { ...member, world, gate, request }
  }

  test('is reported, and still completes if it blocks nothing', async () => {
    const { world, node, warnings, gate, request } = await stall()
    await using _ = world
    await world.tick(130)
    expect(warnings).toEqual([expect.stringContaining('no snapshot data for 6000 ms')])
    expect(node.status().snapshotFailure).toBeDefined()
    gate.open()
    await world.settle()
    expect([request.state(), node.status().snapshotFailure]).toEqual(['done', undefined])
  })

  test.each([
    ['compaction', false],
    ['commands', true],
  ])('is abandoned if it blocks %s', async (_, isLive) => {
    const { world: stalled, node, request } = await stall(isLive)
    await using world = stalled
    await write(world, 5)
    await world.tick(119)
    expect(node.status().firstIndex).toBe(1)
    await world.tick(2)
    expect(request.error()).toMatchObject({ code: 'UNAVAILABLE' })
    expect(node.status()).toMatchObject({ appliedIndex: 7, firstIndex: 8 })
  })

  test('delays close only until a timer fires', async () => {
    const { world, node } = await stall()
    const closing = watchOutcome(node.close())
    await world.settle()
    expect(closing.state()).toBe('waiting')
    await world.tick()
    expect(closing.state()).toBe('done')
  })

  test('is closed before the node if it resumes in time', async () => {
    const { node, gate } = await stall()
    const closing = node.close()
    gate.open()
    await closing
    expect(gate.isClosed).toBe(true)
  })
})

describe('a hung copy is abandoned without further commands', () => {
  /** Makes `c` need a snapshot from `a`. The first copy of `hanging` never ends. */
  async function lagBehind(hanging: string): Promise<World> {
    const world = Object.assign(new World(), { tickMs: 100 })
    for (const id of ['a', 'b', 'c']) {
      const stateMachine = new SyncedListMachine()
      await world.start(id, { ...OPTIONS, membership: voters('a', 'b', 'c'), stateMachine })
    }
    await world.elect('a')
    await write(world, 1)
    world.isolate('c')
    await write(world, 9)
    const { node, machine } = world.at(hanging)
    vi.spyOn(machine, 'snapshot').mockImplementationOnce(async function* () {
      yield await new Promise<Uint8Array>(() => {})
    })
    watchOutcome(node.snapshot())
    await world.settle()
    world.heal()
    return world
  }

  test.each([
    ['a follower waits for it', 'a'],
    ["it blocks the leader's snapshot", 'c'],
  ])('if %s', async (_, hanging) => {
    await using world = await lagBehind(hanging)
    await world.tick(110)
    expect(world.at('c').machine.state).toHaveLength(1)
    await world.tick(40)
    expect(world.at('c').machine.state).toHaveLength(10)
  })
})

describe('a stalled copy', () => {
  async function* hang(): AsyncGenerator<Uint8Array> {
    yield await new Promise<Uint8Array>(() => {})
  }

  /** Applies a command of 50 bytes, begins a copy, and then proposes commands of the given sizes. */
  async function isAbandoned(members: object, options: object, sizes: readonly number[]) {
    await using world = new World()
    const stateMachine = Object.assign(new ListMachine(), members)
    const { node } = await world.start('a', { ...OPTIONS, ...options, stateMachine })
    await Promise.all([node.propose(new Uint8Array(50)), world.settle()])
    const request = watchOutcome(node.snapshot())
    await world.settle()
    for (const size of sizes) watchOutcome(node.propose(new Uint8Array(size)))
    await world.tick(121)
    return request.state() === 'failed'
  }

  test.each([
    [{ snapshotEntries: 0, snapshotBytes: 100 }, [99], false],
    [{ snapshotEntries: 0, snapshotBytes: 100 }, [100], true],
    [{ snapshotEntries: 4 }, [1, 1, 1], false],
    [{ snapshotEntries: 4 }, [1, 1, 1, 1], true],
  ])('with %o and the later commands %j is abandoned: %s', async (options, sizes, expected) => {
    expect(await isAbandoned({ snapshot: () => hang() }, options, sizes)).toBe(expected)
  })

  test('doubles the next timeout only once, however long its cleanup takes', async () => {
    await using world = new World()
    const stateMachine = Object.assign(new ListMachine(), { snapshot: () => hang() })
    const { node, storage } = await world.start('a', { ...OPTIONS, stateMachine })
    const cleanup = Object.assign(new Gate(), { isShut: true })
    storage.dropUnfinished = () => cleanup.pass()
    watchOutcome(node.snapshot())
    await world.settle()
    await write(world, 4)
    await world.tick(250)
    cleanup.open()
    await world.settle()

    const next = watchOutcome(node.snapshot())
    await world.settle()
    await write(world, 4)
    await world.tick(239)
    expect(next.state()).toBe('waiting')
    await world.tick(2)
    expect(next.error()).toMatchObject({ code: 'UNAVAILABLE' })
  })

  test('of the live state is not abandoned while no command is waiting', async () => {
    expect(await isAbandoned({ snapshot: hang }, {}, [])).toBe(false)
  })

  test('is not abandoned during prepareSnapshot, when no command may be applied', async () => {
    const prepareSnapshot = () => new Promise(() => {})
    expect(await isAbandoned({ prepareSnapshot }, {}, [1])).toBe(false)
  })
})

test('a slow storage is not reported as a stalled state machine', async () => {
  await using world = new World()
  const { node, storage, warnings } = await world.start('a', OPTIONS)
  storage.snapshotWrites.isShut = true
  watchOutcome(node.snapshot())
  await world.tick(61)
  expect(warnings).toEqual([])
})

test('closing waits for a prepareSnapshot that finishes in time', async () => {
  const gate = Object.assign(new Gate(), { isShut: true })
  const stateMachine = Object.assign(new ListMachine(), { prepareSnapshot: () => gate.pass() })
  await using world = await World.of(['a'], { stateMachine })
  const { node } = world.at('a')
  watchOutcome(node.snapshot())
  await world.settle()
  const closing = watchOutcome(node.close())
  await world.settle()
  expect(closing.state()).toBe('waiting')
  gate.open()
  await world.settle()
  expect([closing.state(), world.timers('a')]).toEqual(['done', []])
})
