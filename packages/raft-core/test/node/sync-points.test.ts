import { describe, expect, test, vi } from 'vitest'
import type { StateMachine } from '../../src/contracts/state-machine.ts'
import { bootstrapFromState } from '../../src/node/offline/bootstrap-from-state.ts'
import { recoverCluster } from '../../src/node/offline/recover-cluster.ts'
import { wrapStateMachine } from '../../src/wrap.ts'
import { Disk } from '../support/disk.ts'
import { text, voters } from '../support/messages.ts'
import { type Database, emptyDatabase, SyncedListMachine } from '../support/synced-machine.ts'
import { ListMachine, TestStorage, watchOutcome, World } from '../support/world.ts'

const OPTIONS = { snapshotEntries: 4, keepEntries: 0 }

const machineOf = (world: World, id: string) => world.at(id).machine as SyncedListMachine
const numbers = (count: number) => Array.from({ length: count }, (_, n) => `${n}`)

/** Replaces members of a state machine, and keeps the gate that the world opens when it ends. */
function changed(machine: SyncedListMachine, members: Partial<StateMachine<string>>) {
  return Object.assign(wrapStateMachine(machine, members), { applies: machine.applies })
}

async function startCluster(...ids: readonly string[]): Promise<World> {
  const world = new World()
  for (const id of ids) {
    const stateMachine = new SyncedListMachine()
    await world.start(id, { ...OPTIONS, membership: voters(...ids), stateMachine })
  }
  await world.elect(ids[0]!)
  return world
}

async function write(world: World, values: readonly string[]): Promise<void> {
  for (const value of values) {
    watchOutcome(world.at('a').node.propose(text(value)))
    await world.settle()
  }
}

function losePower(world: World, id: string, database = machineOf(world, id).database) {
  return world.restart(id, { ...OPTIONS, stateMachine: new SyncedListMachine(database) })
}

test('the log is compacted without a snapshot', async () => {
  await using world = await startCluster('a')
  await write(world, numbers(20))
  expect(world.at('a').node.status().firstIndex).toBeGreaterThan(18)
  expect(machineOf(world, 'a').snapshots).toBe(0)
  expect(world.at('a').storage.disk.snapshot).toBeNull()
})

test('the log is not compacted, and no command is applied, while a sync is pending', async () => {
  await using world = await startCluster('a')
  machineOf(world, 'a').syncs.isShut = true
  await write(world, numbers(8))
  const during = world.at('a').node.status()
  // Open the gate before asserting, because the node cannot close during a sync.
  machineOf(world, 'a').syncs.open()
  await world.settle()
  expect(during).toMatchObject({ firstIndex: 1, appliedIndex: 6 })
  expect(machineOf(world, 'a').state).toEqual(numbers(8))
})

test.each(['durableIndex', 'syncPoint'])('a state machine without %s is rejected', async (name) => {
  await using world = new World()
  const stateMachine = new SyncedListMachine()
  Reflect.deleteProperty(stateMachine, name)
  await expect(world.start('a', { stateMachine })).rejects.toThrow(`also needs ${name}`)
})

test('a failed sync stops the node', async () => {
  await using world = await startCluster('a')
  const failure = (machineOf(world, 'a').syncs.failure = new Error('EIO'))
  await write(world, numbers(4))
  expect(await world.at('a').node.stopped).toBe(failure)
})

test.each([0, 6])(
  'a restart applies each command once if %i unsynced ones survive',
  async (kept) => {
    await using world = await startCluster('a')
    await write(world, numbers(7))
    const { database } = machineOf(world, 'a')
    expect(database.state).toEqual(numbers(4))
    if (kept > 0) Object.assign(database, { state: numbers(kept), durableIndex: 2 + kept })
    await losePower(world, 'a')
    expect(machineOf(world, 'a')).toMatchObject({ state: numbers(7), restores: 0 })
  },
)

test("the node's own snapshot is discarded, and never restored", async () => {
  await using world = await startCluster('a')
  const { disk } = world.at('a').storage
  for (const discard of [() => write(world, numbers(4)), () => losePower(world, 'a')]) {
    watchOutcome(world.at('a').node.snapshot())
    await world.settle()
    expect(disk.snapshot?.bytes).toEqual(text(JSON.stringify(machineOf(world, 'a').state)))
    await discard()
    expect(disk.snapshot?.bytes).toHaveLength(0)
    expect(machineOf(world, 'a').restores).toBe(0)
  }
})

test('a second copy needs space for only one', async () => {
  await using world = await startCluster('a')
  const { node, storage, warnings } = world.at('a')
  const writeSnapshot = storage.writeSnapshot.bind(storage)
  storage.writeSnapshot = async (meta, chunks, options) => {
    if (options?.isDisposable && storage.disk.snapshot?.bytes.length)
      throw Object.assign(new Error('no space left on device'), { code: 'ENOSPC' })
    await writeSnapshot(meta, chunks, options)
  }
  for (const value of ['x', 'y']) {
    await write(world, [value])
    const request = watchOutcome(node.snapshot())
    await world.settle()
    expect(request.state()).toBe('done')
  }
  expect([storage.disk.snapshot?.bytes, warnings]).toEqual([text('["x","y"]'), []])
})

test('a state machine can start to use sync points', async () => {
  await using world = await World.of(['a'], OPTIONS)
  await write(world, numbers(7))
  await losePower(world, 'a', emptyDatabase())
  await losePower(world, 'a')
  expect(machineOf(world, 'a')).toMatchObject({ state: numbers(7), restores: 0 })
})

test('a durableIndex from before a restore at startup skips no command', async () => {
  await using world = await startCluster('a')
  await write(world, numbers(4))
  watchOutcome(world.at('a').node.snapshot())
  await world.settle()
  await write(world, ['4', '5'])
  // The snapshot of another member, installed without sync points, has left that member's sync point.
  const syncPoint = machineOf(world, 'a').database.syncPoint!.replace('"node":"a"', '"node":"b"')
  const machine = new SyncedListMachine({ state: numbers(6), durableIndex: 8, syncPoint })
  await world.restart('a', { ...OPTIONS, stateMachine: changed(machine, { durableIndex: 8 }) })
  expect(machine).toMatchObject({ state: numbers(6), restores: 1 })
})

test('only the copy of a state machine with sync points is disposable', async () => {
  const options: unknown[] = []
  for (const world of [await startCluster('a'), await World.of(['a'])]) {
    const writeSnapshot = vi.spyOn(world.at('a').storage, 'writeSnapshot')
    watchOutcome(world.at('a').node.snapshot())
    await world.settle()
    options.push(writeSnapshot.mock.calls[0]?.[2]?.isDisposable)
    await world.at('a').node.close()
  }
  expect(options).toEqual([true, false])
})

test('a prepareSnapshot that hangs does not block close', async () => {
  await using world = new World()
  const prepareSnapshot = () => new Promise<void>(() => {})
  const stateMachine = changed(new SyncedListMachine(), { prepareSnapshot })
  const { node } = await world.start('a', { membership: voters('a'), stateMachine })
  watchOutcome(node.snapshot())
  await world.settle()
  const closing = watchOutcome(node.close())
  await world.tick(300)
  expect(closing.state()).toBe('done')
})

describe('a lagging follower', () => {
  async function lagBehind(): Promise<World> {
    const world = await startCluster('a', 'b', 'c')
    world.isolate('c')
    await write(world, numbers(10))
    world.heal()
    return world
  }

  test('receives a snapshot that is taken on demand', async () => {
    await using world = await lagBehind()
    await world.tick(6)
    expect(machineOf(world, 'c').state).toEqual(numbers(10))
    expect(['a', 'b'].map((id) => machineOf(world, id).snapshots)).toEqual([1, 0])
    expect(world.at('c').storage.disk.snapshot?.bytes).toHaveLength(0)
  })

  test("discards its own copy before it receives the leader's", async () => {
    await using world = await startCluster('a', 'b', 'c')
    const { node, storage } = world.at('c')
    await world.tick()
    watchOutcome(node.snapshot())
    await world.settle()
    world.isolate('c')
    await write(world, numbers(10))
    expect(storage.disk.snapshot?.bytes.length).toBeGreaterThan(0)
    world.heal()
    world.stalls = () => true
    await world.tick(6)
    expect([storage.writing, storage.disk.snapshot?.bytes.length]).toEqual([1, 0])
  })

  test('keeps a received snapshot that it did not install until the next one is stored', async () => {
    await using world = await lagBehind()
    const { node, storage } = world.at('c')
    const appends = world.sent.filter(({ type, to }) => type === 'append-entries' && to === 'b')
    // The log catches up while the snapshot is being stored, so the snapshot is not installed.
    storage.snapshotWrites.isShut = true
    await world.tick(6)
    for (const message of appends) await world.deliver({ ...message, to: 'c' })
    storage.snapshotWrites.open()
    await world.tick()
    // Only that snapshot covers the entries that the node now compacts.
    watchOutcome(node.snapshot())
    await world.settle()
    expect(node.status().firstIndex).toBe(13)
    expect(machineOf(world, 'c')).toMatchObject({ restores: 0, database: { state: [] } })
    world.isolate('c')
    await write(world, numbers(10))
    world.heal()
    world.stalls = () => true
    await world.tick(6)
    expect(storage.writing).toBe(1)
    await losePower(world, 'c')
    expect(machineOf(world, 'c').state).toEqual(numbers(10))
  })

  /** Makes the leader's current copy unreadable. */
  async function corruptCopy(world: World, step: string): Promise<void> {
    const { node, storage } = world.at('a')
    await Promise.all([node.snapshot(), world.settle()])
    const copy = storage.disk.snapshot
    const readSnapshot = storage.readSnapshot.bind(storage)
    const error = Object.assign(new Error('replace this member'), { code: 'CORRUPT' })
    async function* chunks(): AsyncGenerator<Uint8Array> {
      yield text('["0","1",')
      throw error
    }
    storage.readSnapshot = async () => {
      if (storage.disk.snapshot !== copy) return readSnapshot()
      if (step === 'opened') throw error
      return { meta: copy!.meta, bytes: copy!.bytes.length, chunks: chunks() }
    }
  }

  test.each(['opened', 'read'])('receives a new copy if the first cannot be %s', async (step) => {
    await using world = await lagBehind()
    await corruptCopy(world, step)
    await world.tick(30)
    expect(machineOf(world, 'c').state).toEqual(numbers(10))
    expect(machineOf(world, 'a').snapshots).toBe(2)
    expect(world.at('a').warnings).toEqual([expect.stringContaining('(CORRUPT). No data is lost')])
  })

  test('leaves no unreadable copy behind if it disconnects', async () => {
    await using world = await lagBehind()
    await corruptCopy(world, 'read')
    for (let tick = 0; tick < 30 && world.at('a').warnings.length === 0; tick++) await world.tick()
    world.isolate('c')
    await write(world, numbers(10))
    expect(machineOf(world, 'a').snapshots).toBe(1)
    expect(world.at('a').storage.disk.snapshot?.bytes).toHaveLength(0)
  })

  test.each([
    [12, []],
    [13, [expect.stringMatching(/still 13 after .* entry 12.*applied twice/)]],
  ])(
    'warns if a repeated restore may be of a late snapshot (index %i)',
    async (index, warnings) => {
      await using world = await lagBehind()
      const { syncs, database } = machineOf(world, 'c')
      syncs.isShut = true
      await world.tick(6)
      await write(world, ['10'])
      await world.tick(3)
      syncs.failure = new Error('power failure')
      syncs.open()
      await world.settle()
      const stateMachine = changed(new SyncedListMachine(database), { durableIndex: index })
      expect((await world.restart('c', { ...OPTIONS, stateMachine })).warnings).toEqual(warnings)
    },
  )

  test('causes no copy while it does not respond', async () => {
    await using world = await startCluster('a', 'b', 'c')
    world.isolate('c')
    await write(world, numbers(10))
    world.receiver('a').onUnreachable('c')
    await world.tick(3)
    expect(world.at('a').node.status().peers.at(-1)?.state).toBe('snapshot')
    expect(machineOf(world, 'a').snapshots).toBe(0)
  })

  test('catches up although every command triggers a sync point', async () => {
    await using world = await lagBehind()
    watchOutcome(world.at('a').node.reconfigure({ snapshotEntries: 1 }))
    for (let round = 0; round < 8; round++) {
      await write(world, ['x', 'y', 'z'])
      await world.tick()
    }
    expect(machineOf(world, 'c').state).toHaveLength(34)
    expect(machineOf(world, 'a').snapshots).toBe(1)
  })

  test("repeats a restore that left part of the leader's database behind", async () => {
    await using world = await lagBehind()
    machineOf(world, 'c').syncs.failure = new Error('power failure')
    await world.tick(6)
    await losePower(world, 'c', { ...machineOf(world, 'a').database, state: ['partial'] })
    await world.tick(3)
    expect(machineOf(world, 'c')).toMatchObject({ state: numbers(10), restores: 1 })
  })
})

describe('startup fails and changes nothing if the database', () => {
  async function runCluster(writes: number): Promise<{ log: Disk; database: Database }> {
    await using world = new World()
    world.random = () => writes / 100
    const stateMachine = new SyncedListMachine()
    await world.start('a', { ...OPTIONS, membership: voters('a'), stateMachine })
    await write(world, numbers(writes))
    return { log: world.at('a').storage.disk, database: stateMachine.database }
  }

  async function expectRejected(log: Disk, database: Database, code: string, reason: RegExp) {
    await using world = new World()
    const before = structuredClone([log.load(), database])
    const options = { membership: voters('a'), stateMachine: new SyncedListMachine(database) }
    const message = expect.stringMatching(reason)
    await expect(world.start('a', options, log)).rejects.toMatchObject({ code, message })
    expect([log.load(), database]).toEqual(before)
  }

  test('has lost its log, even before the first compaction', async () => {
    await expectRejected(new Disk(), (await runCluster(0)).database, 'WRONG_STORAGE', /is empty/)
  })

  test('belongs to another cluster', async () => {
    const [{ log }, { database }] = [await runCluster(8), await runCluster(9)]
    await expectRejected(log, database, 'WRONG_STORAGE', /different clusters/)
  })

  test.each<[string, (database: Database) => Partial<Database>, string, RegExp]>([
    ['was lost', emptyDatabase, 'STATE_MISSING', /log starts at entry 11/],
    ['is ahead of the log', () => ({ durableIndex: 99 }), 'WRONG_STORAGE', /up to entry 99/],
    ['has a corrupt sync point', () => ({ syncPoint: '{}' }), 'WRONG_STORAGE', /corrupt/],
    [
      'belongs to another member',
      ({ syncPoint }) => ({ syncPoint: syncPoint!.replace('"node":"a"', '"node":"b"') }),
      'WRONG_STORAGE',
      /belongs to node b/,
    ],
  ])('%s', async (_, change, code, reason) => {
    const { log, database } = await runCluster(8)
    await expectRejected(log, { ...database, ...change(database) }, code, reason)
  })
})

test('recoverCluster takes the membership from the sync point', async () => {
  await using world = await startCluster('a', 'b', 'c')
  await write(world, numbers(10))
  const { node, storage } = world.at('a')
  await node.close()
  const options = { id: 'a', members: [{ id: 'a', address: 'a' }], commitUncertain: true }
  await expect(recoverCluster(storage, options)).rejects.toMatchObject({ code: 'STATE_MISSING' })
  const stateMachine = new SyncedListMachine(machineOf(world, 'a').database)
  const { previous } = await recoverCluster(storage, { ...options, stateMachine })
  expect(previous.voters).toEqual(['a', 'b', 'c'])
  await losePower(world, 'a')
  expect(machineOf(world, 'a').state).toEqual(numbers(10))
})

describe('bootstrapFromState', () => {
  const existing = (fields = {}) => Object.assign(new ListMachine(), { state: ['old'], ...fields })
  const bootstrap = (disk: Disk, stateMachine: ListMachine) =>
    bootstrapFromState(new TestStorage(disk), { id: 'a', address: 'a', stateMachine })

  test.each([ListMachine, SyncedListMachine])('gives the state to each new %o', async (Machine) => {
    await using world = new World()
    const disk = new Disk()
    await bootstrap(disk, existing())
    const { node } = await world.start('a', { stateMachine: new Machine() }, disk)
    await write(world, ['new'])
    const contacts = [{ id: 'a', address: 'a' }]
    const { machine } = await world.start('b', { stateMachine: new Machine(), contacts })
    world.breaks = () => new Error('the link is down')
    const added = watchOutcome(node.addMember({ id: 'b', address: 'b' }))
    await world.tick(5)
    expect(node.status().membership.voters).toEqual(['a'])
    world.breaks = () => null
    await world.tick(30)
    expect(added.value()?.voters).toEqual(['a', 'b'])
    expect(machine.state).toEqual(['old', 'new'])
  })

  test('starts the log after the durableIndex of the state', async () => {
    await using world = new World()
    const disk = new Disk()
    const stateMachine = existing({ durableIndex: 50 })
    await bootstrap(disk, stateMachine)
    await world.start('a', { stateMachine }, disk)
    await write(world, ['new'])
    expect(stateMachine).toMatchObject({ state: ['old', 'new'], applied: [52] })
  })

  test('rejects a storage that is in use', async () => {
    const disk = new Disk()
    await bootstrap(disk, existing())
    const before = structuredClone(disk.load())
    await expect(bootstrap(disk, existing())).rejects.toMatchObject({ code: 'WRONG_STORAGE' })
    expect(disk.load()).toEqual(before)
  })

  test('leaves a storage on which no node starts if it fails', async () => {
    await using world = new World()
    const disk = new Disk()
    async function* snapshot(): AsyncGenerator<Uint8Array> {
      yield text('[')
      throw new Error('EIO')
    }
    await expect(bootstrap(disk, existing({ snapshot }))).rejects.toThrow(/EIO.*delete the storage/)
    await expect(world.start('a', { membership: voters('a') }, disk)).rejects.toThrow(/incomplete/)
  })
})

describe('data that is older than its sync point', () => {
  /** Like a state machine that reads `durableIndex` only when it opens its database. */
  function withFixedIndex(machine: SyncedListMachine): StateMachine<string> {
    return wrapStateMachine(machine, { durableIndex: machine.durableIndex })
  }

  async function rollBack(wrap: typeof withFixedIndex, keepEntries: number, commands = 12) {
    const world = new World()
    const machine = new SyncedListMachine()
    const options = { snapshotEntries: 4, keepEntries, membership: voters('a') }
    const { storage } = await world.start('a', { ...options, stateMachine: wrap(machine) })
    await write(world, numbers(commands))
    await world.at('a').node.close()
    const older = new SyncedListMachine({ ...machine.database, state: ['0'], durableIndex: 3 })
    const restart = () => new World().start('a', { stateMachine: wrap(older) }, storage.disk)
    return { older, restart }
  }

  test.each([
    ['keeps durableIndex up to date', (machine: SyncedListMachine) => machine, 100],
    ['reads durableIndex only once', withFixedIndex, 0],
  ])('is rejected if the state machine %s', async (_, wrap, keepEntries) => {
    const { restart } = await rollBack(wrap, keepEntries, 120)
    await expect(restart()).rejects.toMatchObject({ code: 'STATE_MISSING' })
  })

  test('causes a warning if the few compacted commands that it lacks may have failed', async () => {
    const { node, warnings } = await (await rollBack(withFixedIndex, 0)).restart()
    await node.close()
    expect(warnings).toEqual([expect.stringContaining('assumes that the data is complete')])
  })

  test('is not suspected of a state machine that stores no index', async () => {
    const withoutIndex = (machine: SyncedListMachine) => changed(machine, { durableIndex: 0 })
    await using world = new World()
    const machine = new SyncedListMachine()
    await world.start('a', {
      ...OPTIONS,
      membership: voters('a'),
      stateMachine: withoutIndex(machine),
    })
    await write(world, numbers(120))
    const reopened = new SyncedListMachine(machine.database)
    await world.restart('a', { ...OPTIONS, stateMachine: withoutIndex(reopened) })
    expect(reopened.state).toEqual(numbers(120))
  })

  test('is completed from the log if it may only lack the indexes of failed commands', async () => {
    const { older, restart } = await rollBack(withFixedIndex, 100)
    await (await restart()).node.close()
    expect(older.state).toEqual(numbers(12))
  })

  test('is not detected with a sync point of release 0.7, which still loads', async () => {
    await using world = await startCluster('a')
    await write(world, numbers(8))
    const { database } = machineOf(world, 'a')
    const { dataIndex, commandIndex, ...released } = JSON.parse(database.syncPoint!)
    expect([dataIndex, commandIndex]).toEqual([10, 0])
    await losePower(world, 'a', { ...database, syncPoint: JSON.stringify(released) })
    expect(machineOf(world, 'a').state).toEqual(numbers(8))
  })
})

describe('a leader with the default keepEntries', () => {
  async function writeMany(world: World, id: string, count: number): Promise<void> {
    for (let written = 0; written < count; written += 2_000) {
      for (let n = 0; n < 2_000; n++) watchOutcome(world.at(id).node.propose(text('x')))
      await world.settle()
    }
  }

  async function missWrites(keepBytes: number, firstLeader = 'a', earlier = 0): Promise<World> {
    const world = new World()
    const options = { membership: voters('a', 'b', 'c'), snapshotBytes: 1_000, keepBytes }
    for (const id of ['a', 'b', 'c'])
      await world.start(id, { ...options, stateMachine: new SyncedListMachine() })
    await world.elect(firstLeader)
    await writeMany(world, firstLeader, earlier)
    world.isolate('c')
    await world.elect('a')
    await writeMany(world, 'a', 8_000)
    world.heal()
    await world.tick(6)
    expect(machineOf(world, 'c').state).toHaveLength(earlier + 8_000)
    return world
  }

  test('retains the entries that a follower lacks', async () => {
    await using world = await missWrites(10_000)
    expect(world.streams).toEqual([])
    expect(world.at('b').node.status().firstIndex).toBeGreaterThan(3_000)
  })

  test.each([
    [10_000, 0],
    [7_000, 1],
  ])(
    'retains up to %i bytes for a former leader, whose position it does not know',
    async (keepBytes, transfers) => {
      await using world = await missWrites(keepBytes, 'c')
      expect(world.streams).toHaveLength(transfers)
    },
  )

  test('retains entries for a former leader even if the log was compacted before', async () => {
    await using world = await missWrites(20_000, 'c', 8_000)
    expect(world.streams).toEqual([])
  })

  test('retains at most keepBytes of them', async () => {
    await using world = await missWrites(7_000)
    expect(world.streams).toHaveLength(1)
  })
})

test('a copy of a database begins only when prepareSnapshot has no more work', async () => {
  await using world = await startCluster('a')
  const { node, machine, storage } = world.at('a')
  const { state } = machine
  const prepareSnapshot = () =>
    state.length < 2 ? Promise.resolve().then(() => void state.push('flushed')) : undefined
  Object.assign(machine, { prepareSnapshot })
  await Promise.all([node.snapshot(), world.settle()])
  expect(storage.disk.snapshot?.bytes).toEqual(text('["flushed","flushed"]'))
})

test('a copy that the state machine fails to produce leaves the previous copy', async () => {
  await using world = await startCluster('a')
  const { node, machine, storage } = world.at('a')
  await Promise.all([node.snapshot(), world.settle()])
  await write(world, ['x'])
  Object.assign(machine, { snapshot: () => Promise.reject(new Error('busy')) })
  await Promise.allSettled([node.snapshot(), world.settle()])
  expect(storage.disk.snapshot?.bytes).toEqual(text('[]'))
})

test('a copy does not delay the next sync point, however large it is', async () => {
  await using world = await startCluster('a')
  const { node } = world.at('a')
  watchOutcome(node.reconfigure({ snapshotEntries: 0, snapshotBytes: 10 }))
  await write(world, ['x'.repeat(500)])
  await Promise.all([node.snapshot(), world.settle()])
  await write(world, ['y'.repeat(10)])
  expect(node.status().snapshotIndex).toBe(4)
})

test('the sync point after a restore at startup has the cluster id', async () => {
  await using world = await World.of(['a'], OPTIONS)
  await write(world, numbers(2))
  const { storage } = await losePower(world, 'a', emptyDatabase())
  const { clusterId } = JSON.parse(machineOf(world, 'a').database.syncPoint!)
  expect(clusterId).toBe(storage.disk.owner?.cluster)
})

test('the first sync point is saved as soon as the cluster id is applied, and not before', async () => {
  await using world = new World()
  for (const id of ['a', 'b'])
    await world.start(id, { membership: voters('a', 'b'), stateMachine: new SyncedListMachine() })
  const { database } = machineOf(world, 'a')
  expect(database.syncPoint).toBeNull()
  await world.elect('a')
  expect(JSON.parse(database.syncPoint!)).toMatchObject({
    position: { index: 2 },
    clusterId: world.at('a').storage.disk.owner?.cluster,
  })
})

test('no sync point is saved while a command is being applied', async () => {
  await using world = await startCluster('a')
  const { node, machine } = world.at('a')
  const { database } = machineOf(world, 'a')
  await write(world, ['x'])
  machine.isAsync = machine.applies.isShut = true
  await write(world, ['y'])
  watchOutcome(node.reconfigure({ snapshotEntries: 1 }))
  await world.settle()
  expect(database.durableIndex).toBe(0)
  machine.applies.open()
  await world.settle()
  expect(database).toMatchObject({ durableIndex: 4, state: ['x', 'y'] })
})
