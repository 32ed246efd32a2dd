import { describe, expect, test } from 'vitest'
import { bootstrapFromState } from '../../src/node/offline/bootstrap-from-state.ts'
import { openState } from '../../src/node/snapshots/inspect-state.ts'
import { ORIGIN } from '../../src/types.ts'
import { Disk } from '../support/disk.ts'
import { read, text, voters } from '../support/messages.ts'
import { SyncedListMachine } from '../support/synced-machine.ts'
import { Gate, TestStorage, watchOutcome, World } from '../support/world.ts'

const IDS = ['a', 'b', 'c']
const OPTIONS = { membership: voters(...IDS), snapshotEntries: 4, keepEntries: 0 }

/** Its snapshots include the index, and its restore empties the list first. */
class Engine extends SyncedListMachine {
  readonly reads = new Gate()
  readonly refills = new Gate()

  // The read begins only after `snapshot` has returned.
  override snapshot(): AsyncGenerator<Uint8Array> {
    return this.#read()
  }

  async *#read(): AsyncGenerator<Uint8Array> {
    await this.reads.pass()
    yield text(JSON.stringify([this.durableIndex, this.state]))
  }

  override async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    this.state = []
    await this.refills.pass()
    let json = ''
    for await (const chunk of chunks) json += read(chunk)
    ;[this.durableIndex, this.state] = JSON.parse(json)
  }
}

const engineOf = (world: World, id: string) => world.at(id).machine as Engine

async function write(world: World, count: number): Promise<void> {
  for (let n = 0; n < count; n++) {
    watchOutcome(world.at('a').node.propose(text('x')))
    await world.settle()
  }
}

async function startCluster(): Promise<World> {
  const world = new World()
  for (const id of IDS) await world.start(id, { ...OPTIONS, stateMachine: new Engine() })
  await world.elect('a')
  await write(world, 1)
  return world
}

test('no read resolves during a restore', async () => {
  await using world = await startCluster()
  const { node } = world.at('c')
  watchOutcome(node.read())
  await world.tick()
  world.loses = ({ type }) => type === 'read-index-reply'
  const confirmedLate = watchOutcome(node.read())
  await world.settle()
  const reply = world.sent.findLast(({ type }) => type === 'read-index-reply')!
  world.isolate('c')
  await write(world, 10)
  engineOf(world, 'c').refills.isShut = true
  world.loses = ({ type }) => type === 'read-index-reply'
  await world.tick(4)
  expect(node.status().isRestoring).toBe(true)

  await world.deliver(reply)
  const levels = [{ atLeast: 3 }, { atLeast: 0 }, { maxLagMs: 60_000 }]
  const reads = [
    confirmedLate,
    ...levels.map((level) => watchOutcome(node.read({ consistency: level }))),
  ]
  await world.tick()
  const during = reads.map(({ state }) => state())
  engineOf(world, 'c').refills.open()
  await world.settle()
  expect(during).toEqual(Array(4).fill('waiting'))
  expect(reads.map(({ value }) => value())).toEqual(Array(4).fill(13))
  expect(node.status().isRestoring).toBeUndefined()
})

describe('a snapshot that includes later commands', () => {
  async function takeLateSnapshot(): Promise<World> {
    const world = await startCluster()
    world.isolate('c')
    await write(world, 9)
    engineOf(world, 'a').reads.isShut = true
    world.heal()
    await world.tick(6)
    expect(engineOf(world, 'a').reads.waiting).toBe(1)
    await write(world, 3)
    engineOf(world, 'a').reads.open()
    return world
  }

  test('is continued after those commands, with a warning', async () => {
    await using world = await takeLateSnapshot()
    await world.tick(4)
    await write(world, 1)
    expect(engineOf(world, 'c').state).toHaveLength(14)
    expect(world.at('c').warnings).toEqual([expect.stringMatching(/entry 12 .* up to entry 15/)])
  })

  test('is continued in the same way if a restart repeats the restore', async () => {
    await using world = await takeLateSnapshot()
    const { syncs, database } = engineOf(world, 'c')
    syncs.isShut = true
    await world.tick(4)
    syncs.failure = new Error('power failure')
    syncs.open()
    await world.settle()
    await world.restart('c', { ...OPTIONS, stateMachine: new Engine(database) })
    await world.tick(4)
    expect(engineOf(world, 'c').state).toHaveLength(13)
  })

  test.each(['before', 'after'])(
    'is rejected if only a conflicting log reaches those commands, %s the restore',
    async (when) => {
      await using world = await takeLateSnapshot()
      const { syncs, database } = engineOf(world, 'c')
      const { storage } = world.at('c')
      syncs.isShut = when === 'before'
      await world.tick(4)
      // A crash has left the log that the snapshot replaces, with uncommitted entries of an old term.
      const stale = { compacted: ORIGIN, termRuns: [{ from: 1, term: 1 }], lastIndex: 20 }
      const stored = { ...(await storage.load()), ...stale }
      syncs.failure = new Error('power failure')
      syncs.open()
      const signal = new AbortController().signal
      const starting = openState(new Engine(database), { id: 'c', stored, signal })
      await expect(starting.then((state) => state.start(storage, () => {}))).rejects.toMatchObject({
        code: 'WRONG_STORAGE',
        message: expect.stringContaining('up to entry 15'),
      })
    },
  )

  test('cannot start a new cluster, whose commands would get the same indexes', async () => {
    await using world = new World()
    const disk = new Disk()
    const source = Object.assign(new Engine(), { durableIndex: 9 })
    const stateMachine = { snapshot: () => source.snapshot() }
    await bootstrapFromState(new TestStorage(disk), { id: 'a', address: 'a', stateMachine })
    const starting = world.start('a', { stateMachine: new Engine() }, disk)
    await expect(starting).rejects.toThrow(/entry 2 contains commands up to entry 9/)
  })
})
