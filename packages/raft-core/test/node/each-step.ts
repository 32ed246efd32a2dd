/** Fails each I/O call of the procedures of a node, and then restarts the node. */
import { failEachStep, type Fault, type Steps } from '@coracle/tooling-vitest/fail-each-step'
import { beforeAll, describe, expect, test } from 'vitest'
import { bootstrapFromState, recoverCluster, restoreNode, type Storage } from '../../src/index.ts'
import { INCOMPLETE_COPY } from '../../src/protocol/state/stored-commit-index.ts'
import { bytesOf } from '../support/backups.ts'
import { Disk } from '../support/disk.ts'
import { DurableListMachine } from '../support/durable-machine.ts'
import { text, voters } from '../support/messages.ts'
import { diskWith } from '../support/server.ts'
import { withSteps } from '../support/steps.ts'
import { emptyDatabase, SyncedListMachine } from '../support/synced-machine.ts'
import { ListMachine, TestStorage, watchOutcome, World } from '../support/world.ts'

const PEER = { id: 'a', address: 'at-a' }
const COMPACTING = { snapshotEntries: 3, keepEntries: 0 }
const VALUES = ['1', '2']
const firstCommands = async () => [text('first')]

/** Each function creates the files of a state machine, and returns a function that opens them. */
const MACHINES = {
  'in memory': () => () => new ListMachine(),
  'with sync points'(steps: Steps) {
    const database = emptyDatabase()
    return () => steps.intercept(new SyncedListMachine(database), ['saveSyncPoint', 'restore'])
  },
  'on disk'(steps: Steps) {
    const files = { snapshot: null }
    return () =>
      steps.intercept(new DurableListMachine(files), ['persist', 'writeSnapshot', 'adopt'])
  },
}

async function finish<Value>(world: World, work: Promise<Value>): Promise<Value> {
  const outcome = watchOutcome(work)
  await world.settle()
  while (outcome.state() === 'waiting') await world.tick()
  return await work
}

const write = (world: World, value: string) =>
  finish(world, world.at('a').node.propose(text(value)))

async function readState(world: World, id: string): Promise<readonly string[]> {
  const { node, machine } = world.at(id)
  await finish(world, node.read())
  return machine.state
}

function importState(storage: Storage): Promise<void> {
  const stateMachine = Object.assign(new ListMachine(), { state: ['old'] })
  return bootstrapFromState(storage, { ...PEER, stateMachine })
}

export function testEachStep(fault: Fault): void {
  let backup: Uint8Array
  beforeAll(async () => {
    await using world = await World.of(['a'])
    await write(world, 'old')
    backup = await finish(world, bytesOf(world.at('a').node.backup()))
  })

  const restore = (storage: Storage) => restoreNode(storage, backup, { ...PEER, firstCommands })

  describe.each(Object.entries(MACHINES))('with a state machine %s', (_, createFiles) => {
    /** Returns a function that starts or restarts a node. */
    function prepareNode(world: World, steps: Steps, id: string, options = {}, disk = new Disk()) {
      const openMachine = createFiles(steps)
      return async () => {
        await world.members.get(id)?.node.close()
        const storage = withSteps(steps, new TestStorage(disk))
        await world.start(id, { ...COMPACTING, ...options, storage, stateMachine: openMachine() })
      }
    }

    test('the first start, snapshots and a restart lose no acknowledged write', () =>
      failEachStep(fault, async (steps) => {
        await using world = new World()
        const disk = new Disk()
        const start = prepareNode(world, steps, 'a', { membership: voters('a') }, disk)
        let acknowledged = 0
        await steps.run(async () => {
          await start()
          for (const value of VALUES) {
            await write(world, value)
            acknowledged += 1
          }
          await finish(world, world.at('a').node.snapshot())
          expect(disk.entries).toEqual([])
          await start()
        })
        await start()
        const state = await readState(world, 'a')
        expect(state).toEqual(VALUES.slice(0, Math.max(acknowledged, state.length)))
      }))

    test('the first start after an import keeps the imported state', () =>
      failEachStep(fault, async (steps) => {
        await using world = new World()
        const disk = new Disk()
        await importState(new TestStorage(disk))
        const start = prepareNode(world, steps, 'a', {}, disk)
        await steps.run(start)
        await start()
        expect(await readState(world, 'a')).toEqual(['old'])
      }))

    test("a new member installs the leader's snapshot", () =>
      failEachStep(fault, async (steps) => {
        await using world = new World()
        const disk = new Disk()
        await importState(new TestStorage(disk))
        const { node } = await world.start('a', {}, disk)
        await write(world, 'new')
        const start = prepareNode(world, steps, 'b', { contacts: [PEER] })
        await start()
        await steps.run(async () => {
          await finish(
            world,
            node.changeMembership([{ type: 'add-learner', peer: { id: 'b', address: 'at-b' } }]),
          )
          await readState(world, 'b')
        })
        await start()
        expect(await readState(world, 'b')).toEqual(['old', 'new'])
      }))
  })

  test.each([
    ['an import', importState, ['old']],
    ['a restore', restore, ['old', 'first']],
  ])('no node starts on a part of %s', (_, procedure, state) =>
    failEachStep(fault, async (steps) => {
      const disk = new Disk()
      const isDone = await steps.run(() => procedure(withSteps(steps, new TestStorage(disk))))
      if (!isDone && disk.owner === null) await procedure(new TestStorage(disk))
      await using world = new World()
      const outcome = await world.start('a', {}, disk).then(() => readState(world, 'a'), String)
      expect(outcome).toBeOneOf(
        isDone ? [state] : [state, expect.stringContaining('incomplete copy')],
      )
    }),
  )

  test('a restored member starts only with the same data and cluster id as the others', () =>
    failEachStep(fault, async (steps) => {
      const options = {
        id: 'a',
        membership: voters('a', 'b'),
        restoredAt: new Date(),
        firstCommands,
      }
      const [complete, disk] = [new Disk(), new Disk()]
      await restoreNode(new TestStorage(complete), backup, options)
      const isDone = await steps.run(() =>
        restoreNode(withSteps(steps, new TestStorage(disk)), backup, options),
      )
      const isMarked = disk.hardState.commitIndex === INCOMPLETE_COPY
      const allowed = isDone
        ? [complete.load()]
        : [complete.load(), new Disk().load(), 'incomplete']
      expect(isMarked ? 'incomplete' : disk.load()).toBeOneOf(allowed)
    }))

  test('a recovery has either no effect, or its first commands', () =>
    failEachStep(fault, async (steps) => {
      const disk = diskWith({ term: 2, terms: [2] })
      const options = { id: 'a', members: [PEER], commitUncertain: true, firstCommands }
      const recover = () => recoverCluster(withSteps(steps, new TestStorage(disk)), options)
      if (!(await steps.run(recover)) && disk.hardState.term === 2) await recover()
      await using world = new World()
      await world.start('a', {}, disk)
      expect(await readState(world, 'a')).toEqual(['2/2', 'first'])
    }))
}
