import { describe, expect, test, vi } from 'vitest'
import {
  bootstrapFromState,
  type BootstrapOptions,
  importSnapshot,
} from '../../src/node/offline/bootstrap-from-state.ts'
import type { FirstCommands } from '../../src/node/offline/first-commands.ts'
import { type Environment, systemEnvironment } from '../../src/platform/environment.ts'
import { Disk } from '../support/disk.ts'
import { read, text, voters } from '../support/messages.ts'
import { ListMachine, TestStorage, World } from '../support/world.ts'

const peer = { id: 'a', address: 'at-a' }
const machineWith = (members: object) => Object.assign(new ListMachine(), members)
const bootstrap = (disk: Disk, options: Partial<BootstrapOptions> = {}) =>
  bootstrapFromState(new TestStorage(disk), {
    ...peer,
    stateMachine: new ListMachine(),
    ...options,
  })

describe('bootstrapFromState', () => {
  test('reads the state only when prepareSnapshot has no more work', async () => {
    const state: string[] = []
    const prepareSnapshot = () =>
      state.length < 2 ? Promise.resolve().then(() => void state.push('flushed')) : undefined
    const disk = new Disk()
    await bootstrap(disk, { stateMachine: machineWith({ state, prepareSnapshot }) })
    expect(read(disk.snapshot!.bytes)).toBe('["flushed","flushed"]')
  })

  test.each<[object, string]>([
    [{ stateMachine: machineWith({ canSnapshot: () => false }) }, 'cannot take a snapshot now'],
    [{ stateMachine: machineWith({ durableIndex: -1 }) }, 'stateMachine.durableIndex must be'],
    [{ stateMachine: {} }, 'stateMachine.snapshot must be'],
    [{ address: 1 }, 'address must be'],
    [{ signal: {} }, 'signal must be'],
  ])('writes nothing if it rejects its options (%#)', async (options, message) => {
    const disk = new Disk()
    await expect(bootstrap(disk, options)).rejects.toThrow(message)
    expect(disk.load()).toEqual(new Disk().load())
  })

  test.each<[string, (disk: Disk) => unknown]>([
    ['a vote', (disk) => (disk.hardState = { term: 1, votedFor: 'b', commitIndex: 0 })],
    [
      'a log',
      (disk) => disk.append({ reset: { term: 1, index: 1 }, entries: [], hardState: null }),
    ],
    [
      'a snapshot',
      (disk) => {
        const meta = {
          position: { term: 1, index: 1 },
          membership: voters('b'),
          membershipIndex: 1,
        }
        disk.snapshot = { meta, bytes: text('[]') }
      },
    ],
  ])('does not overwrite a storage that has only %s', async (_, fill) => {
    const disk = new Disk()
    fill(disk)
    await expect(bootstrap(disk)).rejects.toThrow('already belongs to a cluster')
  })

  test('can be aborted, and then reports the storage as incomplete', async () => {
    const disk = new Disk()
    const signal = AbortSignal.abort('enough')
    await expect(bootstrap(disk, { signal })).rejects.toMatchObject({ cause: 'enough' })
    await expect(bootstrap(disk)).rejects.toThrow('incomplete copy')
  })

  test('records the owner, with a random cluster id', async () => {
    const owners = []
    for (const value of [0.25, 0.75]) {
      const disk = new Disk()
      await bootstrap(disk, { environment: { random: () => value } as Environment })
      owners.push(disk.owner)
    }
    const owner = { node: 'a', cluster: expect.any(Number) }
    expect(owners).toEqual([owner, owner])
    expect(owners[0]).not.toEqual(owners[1])
  })
})

describe('an import with first commands', () => {
  const position = { term: 5, index: 9 }
  const importWith = (disk: Disk, firstCommands: FirstCommands) =>
    importSnapshot(new TestStorage(disk), machineWith({ state: ['old'] }).snapshot(), {
      peer,
      position,
      environment: systemEnvironment(),
      firstCommands,
    })

  test('commits them after the snapshot', async () => {
    const disk = new Disk()
    const firstCommands = vi.fn<FirstCommands>(async () => [text('first')])
    await importWith(disk, firstCommands)
    expect(firstCommands.mock.calls[0]?.[0]).toMatchObject({
      snapshot: { position, clusterId: disk.owner?.cluster },
      last: position,
    })
    expect(disk.hardState).toEqual({ term: 5, votedFor: null, commitIndex: 10 })
    await using world = new World()
    expect((await world.start('a', {}, disk)).machine.state).toEqual(['old', 'first'])
  })

  test('leaves a storage on which no node starts if they fail', async () => {
    const disk = new Disk()
    await expect(importWith(disk, () => Promise.reject(new Error('bug')))).rejects.toThrow('bug')
    await expect(new World().start('a', {}, disk)).rejects.toThrow('incomplete copy')
  })
})
