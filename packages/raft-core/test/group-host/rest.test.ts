/** Without requests, background work ends. Every group is then complete, or the status names it. */
import { LONG, scaled } from '@coracle/tooling-vitest/long'
import { describe, expect, test } from 'vitest'
import type { GroupHostOptions } from '../../src/group-host/index.ts'
import { formatMetrics } from '../../src/index.ts'
import { Kind } from '../../src/shared-transport/packets.ts'
import { pass, until } from '../shared-transport/network.ts'
import { read } from '../support/messages.ts'
import { FIXED, Hosts, type Room, startRoom } from './hosts.ts'
import { ScriptedPeer } from './scripted-peer.ts'

type Options = Partial<GroupHostOptions<Room>>

const ABC = ['a', 'b', 'c']
const UNLOAD = { unloadAfterMs: 1_000 }

/** Starts hosts with one write in each group. `loads` counts and delays the later starts. */
async function startGroups(names: readonly string[], options: Options = UNLOAD, ids = ABC) {
  const hosts = new Hosts(ids)
  const loads = { count: 0, delayMs: (_id: string, _name: string): number => 0 }
  const launch = (id: string, more?: Options) =>
    hosts.start(id, {
      async start(given, name) {
        loads.count += 1
        await pass(loads.delayMs(id, name))
        return await startRoom(given, name)
      },
      ...options,
      ...more,
    })
  const expectRest = async (): Promise<void> => {
    const { count } = loads
    await pass(20_000)
    expect(loads.count).toBe(count)
  }
  const isReady = (): boolean =>
    ids.every((id) => {
      const { peers, starting, leaderless, degraded } = hosts.at(id).status()
      return (
        starting + leaderless.length + degraded === 0 && peers.every(({ state }) => state === 'up')
      )
    })
  for (const id of ids) await launch(id)
  for (const name of names) {
    await hosts.at('a').create(name, ids)
    await hosts.write('a', name, 'first')
  }
  await pass(10_000)
  return { hosts, loads, launch, expectRest, isReady }
}

const commandsOn = (hosts: Hosts, id: string, name: string) =>
  hosts
    .directory(id)
    .groups.get(name)
    ?.disk?.entries.filter(({ type }) => type === 'command').length

describe('the members stop loading each other', LONG, () => {
  test.each([3_000, 70_000])('if a load takes %i ms', async (delayMs) => {
    const { hosts, loads, expectRest } = await startGroups(['room'])
    loads.delayMs = () => delayMs
    await hosts.at('a').get('room')
    await pass(delayMs + 10_000)
    expect(ABC.map((id) => hosts.at(id).status().unloaded)).toEqual([1, 1, 1])
    await expectRest()
  })

  test.each(ABC)('if %s holds the group', async (id) => {
    const { hosts, expectRest } = await startGroups(['room'])
    const held = await hosts.at(id).hold('room')
    await pass(10_000)
    await expectRest()
    expect(held?.group.node.status().isPaused).toBe(true)
    held?.release()
    await until(() => hosts.at(id).status().unloaded === 1)
  })

  test('if three followers are unloaded at different times', async () => {
    const ids = [...ABC, 'd']
    const { hosts, loads, expectRest } = await startGroups(['room'], UNLOAD, ids)
    const holds = await Promise.all(ids.map(async (id) => (await hosts.at(id).hold('room'))!))
    await pass(30_000)
    const leader = holds.find(({ group }) => group.node.status().role === 'leader')!
    const [first, second, third] = holds.filter((hold) => hold !== leader)
    loads.delayMs = () => 6_000
    first!.release()
    await pass(3_000)
    await hosts.write(leader.group.node.id, 'room', 'second')
    second!.release()
    await pass(6_500)
    third!.release()
    await pass(20_000)
    await expectRest()
  })

  test('although other groups wait for starts that hang', async () => {
    const names = ['1', '2', '3', '4', '5', '6']
    const { hosts, loads } = await startGroups(names, { ...UNLOAD, maxLoadedGroups: 1 })
    await hosts.at('a').create('healthy', ['a', 'b'])
    loads.delayMs = (id) => (id === 'c' ? 120_000 : 0)
    for (const name of names) await hosts.write('a', name, 'second')
    await pass(40_000)
    let count = 0
    loads.delayMs = (_, name) => {
      if (name !== 'healthy') return 0
      count += 1
      return 3_000
    }
    await hosts.at('a').get('healthy')
    await pass(20_000)
    expect(count).toBe(2)
  })

  test('if messages are still in flight when a replica is unloaded', async () => {
    const names = ['1', '2', '3', '4', '5', '6']
    const { hosts, launch, expectRest } = await startGroups(['held', ...names], {
      ...UNLOAD,
      maxLoadedGroups: 1,
    })
    await hosts.stop('c')
    for (const name of names) await hosts.write('a', name, 'missed')
    hosts.network.delayMs = 200
    await launch('c')
    await Promise.all(ABC.map((id) => hosts.at(id).hold('held')))
    await pass(30_000)
    await expectRest()
  })

  test('after a process has missed writes, which it has once the hosts are ready', async () => {
    const names = ['1', '2', '3', '4', '5', '6']
    const { hosts, loads, launch, expectRest, isReady } = await startGroups(names, {
      ...UNLOAD,
      maxLoadedGroups: 2,
    })
    await hosts.stop('c')
    for (const name of names) await hosts.write('a', name, 'missed')
    await pass(5_000)
    loads.delayMs = (id) => 500 * (1 + ABC.indexOf(id))
    await launch('c')
    await until(isReady)
    expect(names.filter((name) => commandsOn(hosts, 'c', name) !== 2)).toEqual([])
    await pass(10_000)
    await expectRest()
  })
})

describe('if a member has another group of the same name', () => {
  /** The group of a and b lists c, which has created its own group while they were down. */
  async function startConflict(id: string, options: Options, ids = ABC) {
    const started = await startGroups([], options, ids)
    const { hosts, launch } = started
    await hosts.stop('c')
    await hosts.at('a').create('room', ['a', 'b'], FIXED)
    await hosts.write('a', 'room', 'first')
    const { node } = (await hosts.at((await hosts.at('a').describe('room'))!.leader!).get('room'))!
    await node.changeMembership([{ type: 'add-learner', peer: { id, address: 'c' } }])
    await hosts.stop('ab')
    await launch('c')
    await hosts.at('c').create('room', ['c'], FIXED)
    await hosts.write('c', 'room', 'other')
    for (const each of 'ab') await launch(each)
    await pass(20_000)
    return started
  }

  test.each(scaled(['c~1'], ['c', 'c~1']))(
    'both groups rest, and the status shows that %s is missing',
    async (id) => {
      const { hosts, expectRest } = await startConflict(id, UNLOAD)
      await expectRest()
      expect(ABC.map((each) => hosts.at(each).status().unloaded)).toEqual([1, 1, 1])
      expect(ABC.flatMap((each) => hosts.at(each).status().degradedGroups)).toContain('room')
    },
  )

  test('it joins without a request once its own group is deleted', async () => {
    const { hosts } = await startConflict('c~1', {})
    expect(hosts.at('a').status().paused + hosts.at('b').status().paused).toBe(2)
    await hosts.at('c').delete('room')
    await pass(5_000)
    expect(hosts.storing('room')).toBe('abc')
    expect(await hosts.read('c', 'room')).toEqual(['first'])
  })

  test('it joins without a request once its own group has moved away', LONG, async () => {
    const { hosts } = await startConflict('c~1', {}, [...ABC, 'd'])
    await hosts.at('c').move('room', { from: 'c', to: 'd' })
    await pass(5_000)
    expect(hosts.storing('room')).toBe('abcd')
    expect(await hosts.read('c', 'room')).toEqual(['first'])
  })
})

test(
  'a member whose starts hang does not take the slots of the other processes',
  LONG,
  async () => {
    const names = Array.from({ length: 12 }, (_, at) => `${at}`)
    const { hosts, loads } = await startGroups(names, { ...UNLOAD, maxLoadedGroups: 1 })
    loads.delayMs = (id) => (id === 'c' ? 60_000 : 0)
    for (const name of names) await hosts.write('a', name, 'second')
    await pass(5_000)
    expect(hosts.at('b').status().unloaded).toBeGreaterThan(names.length / 2)
  },
)

test('recover waits for a survivor that loads slowly', async () => {
  const { hosts, loads } = await startGroups(['room'])
  await hosts.at('a').move('room', { from: 'b' })
  const { node } = (await hosts.at((await hosts.at('a').describe('room'))!.leader!).get('room'))!
  await node.changeMembership([{ type: 'add-learner', peer: { id: 'b~1', address: 'b' } }])
  await pass(10_000)
  await hosts.stop('c')
  hosts.keepPeers('ab')
  loads.delayMs = () => 3_000
  await hosts.at('a').recover('room')
  expect(await hosts.voters('a', 'room')).toBe('a')
})

test('a new replica catches up if it can start only after the others were unloaded', async () => {
  const { hosts, launch } = await startGroups([])
  await hosts.stop('c')
  await hosts.at('a').create('room', ABC, FIXED)
  await hosts.write('a', 'room', 'first')
  await launch('c', { start: () => Promise.reject(new Error('broken')) })
  await pass(10_000)
  await hosts.stop('c')
  await launch('c')
  await pass(10_000)
  expect(commandsOn(hosts, 'c', 'room')).toBe(1)
})

describe('the status names an unloaded group', LONG, () => {
  test('as degraded without a member, and as leaderless without a majority', async () => {
    const { hosts, expectRest } = await startGroups(['room'])
    await hosts.stop('c')
    await expectRest()
    expect(hosts.at('a').status()).toMatchObject({ degradedGroups: ['room'], leaderless: [] })
    await hosts.stop('b')
    await expectRest()
    expect(hosts.at('a').status()).toMatchObject({ unloaded: 1, leaderless: ['room'] })
  })

  test('only until its members return, although a former member differs', async () => {
    const { hosts, launch } = await startGroups(['room'])
    await hosts.at('a').move('room', { from: 'c' })
    await pass(10_000)
    await hosts.stop('bc')
    for (const id of 'cb') await pass(5_000).then(() => launch(id))
    await pass(5_000)
    expect(hosts.at('a').status().degradedGroups).toEqual([])
  })

  test('until its failing member has caught up', async () => {
    const { hosts, launch, expectRest, isReady } = await startGroups(['room'])
    await hosts.stop('c')
    await launch('c', { start: () => Promise.reject(new Error('broken')) })
    await hosts.write('a', 'room', 'missed')
    await expectRest()
    expect(hosts.at('a').status()).toMatchObject({ unloaded: 1, degradedGroups: ['room'] })
    await hosts.stop('c')
    await launch('c')
    await until(isReady)
    expect(commandsOn(hosts, 'c', 'room')).toBe(2)
  })
})

describe('a rebuild', () => {
  test(
    'starts although the only intact replica is unloaded, and rests while a process is down',
    LONG,
    async () => {
      const { hosts, loads, launch, expectRest, isReady } = await startGroups(['room'])
      await hosts.stop('bc')
      await launch('b', { allowRollback: 'first' })
      await expectRest()
      loads.delayMs = () => 700
      await launch('c', { allowRollback: 'first' })
      await until(isReady)
      expect(await hosts.voters('c', 'room')).toBe('a,b~1,c~1')
    },
  )

  test(
    'backs off while the recovered group that replaces an old copy has no quorum',
    LONG,
    async () => {
      const { hosts, loads, launch } = await startGroups(['room'])
      await hosts.stop('bc')
      hosts.keepPeers('a')
      await hosts.at('a').recover('room')
      await launch('b')
      hosts.keepPeers('ab')
      await hosts.at('a').move('room', { to: 'b' })
      await hosts.stop('ab')
      await launch('a')
      await launch('c', { allowRollback: 'first' })
      await pass(20_000)
      const { count } = loads
      await pass(20_000)
      // The members differ, so each of the old copy's increasingly rare polls still loads the group.
      expect(loads.count - count).toBeLessThan(3)
      expect(hosts.at('a').status().leaderless).toEqual(['room'])
    },
  )

  test('does not add a member again that the application has removed', async () => {
    const { hosts, launch } = await startGroups(['room'], {})
    await hosts.stop('c')
    await launch('c', { allowRollback: 'first', start: () => Promise.reject(new Error('broken')) })
    await pass(5_000)
    await hosts.at('a').move('room', { from: 'c' })
    await pass(20_000)
    expect([hosts.storing('room'), hosts.at('c').status().rollback]).toEqual(['ab', undefined])
  })

  test('restores a member that was removed just before the next rollback', async () => {
    const { hosts, launch, isReady } = await startGroups(['room'], {})
    await hosts.stop('a')
    hosts.network.loses = () => hosts.storing('room') === 'bc'
    await launch('a', { allowRollback: true })
    await until(() => hosts.storing('room') === 'bc')
    await hosts.stop('b')
    await launch('b', { allowRollback: true })
    await pass(5_000)
    hosts.network.loses = () => false
    await until(isReady)
    expect((await hosts.at('c').describe('room'))?.members).toEqual(ABC)
  })
})

describe('a label in allowRollback', () => {
  test('acts once per directory, and the restore ends by itself', LONG, async () => {
    const { hosts, launch, isReady } = await startGroups(['room'], {})
    const restart = async (allowRollback: string): Promise<string> => {
      await hosts.stop('c')
      await launch('c', { allowRollback })
      await until(isReady)
      return await hosts.voters('a', 'room')
    }
    expect([await restart('first'), await restart('first')]).toEqual(['a,b,c~1', 'a,b,c~1'])
    await pass(65_000)
    expect(hosts.at('c').status().rollback).toBeUndefined()
    expect([await restart('second'), await restart('first')]).toEqual(['a,b,c~2', 'a,b,c~2'])
  })

  test('continues its restore after a restart', async () => {
    const { hosts, launch, isReady } = await startGroups(['room'])
    await hosts.stop('abc')
    hosts.directories.delete('c')
    await launch('c', { allowRollback: 'first' })
    await pass(65_000)
    await hosts.stop('c')
    for (const id of ABC) await launch(id, { allowRollback: id === 'c' && 'first' })
    await until(isReady)
    expect(await hosts.voters('c', 'room')).toBe('a,b,c~1')
  })

  test('keeps a forgotten voter from voting, however late its group starts', async () => {
    const { hosts, loads, launch, isReady } = await startGroups(['room'])
    await hosts.stop('b')
    await hosts.write('a', 'room', 'second')
    await pass(5_000)
    await hosts.stop('c')
    hosts.directories.delete('c')
    loads.delayMs = (id) => ({ a: 90_000, b: 70_000 })[id] ?? 0
    await launch('b')
    await launch('c', { allowRollback: 'first' })
    await pass(90_000)
    loads.delayMs = () => 0
    await until(isReady)
    expect(await hosts.read('b', 'room')).toEqual(['first', 'second'])
  })

  test('does not hide a later rollback', async () => {
    const { hosts, launch, isReady } = await startGroups(['room'], {})
    const options = { allowRollback: 'first' }
    await hosts.stop('c')
    await launch('c', options)
    await until(isReady)
    const copy = hosts.directory('c').copy()
    await hosts.write('c', 'room', 'second')
    await pass(1_000)
    await hosts.stop('c')
    hosts.directories.set('c', copy)
    expect(await (await launch('c', options)).stopped).toMatchObject({ code: 'WRONG_STORAGE' })
  })

  test.each(['', 'false', '0'])('must not be "%s"', async (allowRollback) => {
    await expect(new Hosts(['a']).start('a', { allowRollback })).rejects.toThrow(TypeError)
  })
})

describe('a host reports', () => {
  async function startWith(start: NonNullable<Options['start']>): Promise<Hosts> {
    const hosts = await Hosts.start('a', { ...UNLOAD, start })
    await hosts.at('a').create('room', ['a'])
    return hosts
  }

  test('all groups as leaderless in its metrics once it has stopped', async () => {
    const hosts = await startWith(startRoom)
    const host = hosts.at('a')
    await hosts.stop('a')
    expect(formatMetrics(host.metrics())).toContain('coracle_host_groups_leaderless 1')
  })

  test('a close that hangs', async () => {
    const hosts = await startWith(async (options, name) => ({
      ...(await startRoom(options, name)),
      close: () => pass(30_000),
    }))
    await pass(20_000)
    expect(hosts.warnings).toEqual([expect.stringMatching(/"room".*has not closed/)])
  })

  test('once that lease reads prevent unloading', async () => {
    const hosts = await startWith((options, name) =>
      startRoom({ ...options, reads: 'lease' }, name),
    )
    await hosts.at('a').create('other', ['a'])
    await pass(5_000)
    expect(hosts.warnings).toEqual([expect.stringContaining("reads: 'lease'")])
  })

  test('a failed snapshot', async () => {
    const hosts = await startWith(async (options, name) => {
      const room = await startRoom({ ...options, snapshotEntries: 2 }, name)
      room.machine.snapshot = () => {
        throw new Error('broken')
      }
      return room
    })
    for (const value of ABC) await hosts.write('a', 'room', value)
    await pass(500)
    expect(hosts.at('a').status().failedSnapshots).toEqual([
      { name: 'room', message: expect.stringContaining('broken') },
    ])
  })
})

describe('with members that load slowly', () => {
  /** Host c returns with an empty replica of each group, and has missed its removal from them. */
  async function returnAfterRemoval(names: readonly string[]) {
    const { hosts, loads, launch, expectRest } = await startGroups([])
    const a = hosts.at('a')
    await Promise.all(names.map((name) => a.create(name, ['a', 'b'])))
    await hosts.stop('c')
    await launch('c', { start: () => Promise.reject(new Error('no')) })
    const cancel = new AbortController()
    const moving = Promise.allSettled(names.map((name) => a.move(name, { to: 'c' }, cancel)))
    await until(() => names.every((name) => hosts.storing(name) === 'abc'))
    await hosts.stop('c')
    cancel.abort()
    await moving
    await Promise.all(names.map((name) => a.move(name, { members: ['a', 'b'] })))
    await pass(20_000)
    hosts.network.partition('c')
    await launch('c')
    // The intervals between the polls of c grow in the meantime.
    await pass(30_000)
    loads.delayMs = () => 3_000
    hosts.network.heal()
    return { hosts, expectRest }
  }

  test('an empty replica learns of its removal', async () => {
    const { hosts, expectRest } = await returnAfterRemoval(['room'])
    await pass(90_000)
    expect(hosts.storing('room')).toBe('ab')
    await expectRest()
  })

  test(
    'many empty replicas learn of their removal without flooding the members',
    LONG,
    async () => {
      const names = Array.from({ length: 100 }, (_, index) => `room-${index}`)
      const { hosts } = await returnAfterRemoval(names)
      const { sent } = hosts.network
      const countPolls = (): number =>
        sent.flatMap((message) =>
          message.from === 'c' && message.to === 'a' && 'groups' in message
            ? (read(message.groups).match(/"exchange"/g) ?? [])
            : [],
        ).length
      sent.length = 0
      await until(() => countPolls() > 0)
      await pass(10_000)
      // If every replica polled throughout the load, each would send about 17 requests.
      expect(countPolls()).toBeLessThan(14 * names.length)
      await pass(120_000)
      expect(names.filter((name) => hosts.storing(name) !== 'ab')).toEqual([])
    },
  )
})

test('a replica that a non-member has caused to load still runs when that node asks again', async () => {
  const hosts = new Hosts(['a', 'b'])
  const stranger = new ScriptedPeer(hosts, 'b')
  await stranger.started
  const host = await hosts.start('a', UNLOAD)
  await host.create('room', ['a'])
  await until(() => host.status().unloaded === 1)
  await pass(1_500)
  await stranger.send(Kind.hello)
  await pass(2_900)
  expect(host.status().unloaded).toBe(0)
  await pass(2_000)
  expect(host.status().unloaded).toBe(1)
})
