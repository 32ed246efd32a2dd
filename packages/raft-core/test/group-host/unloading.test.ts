import { LONG, scaled } from '@coracle/tooling-vitest/long'
import { describe, expect, test } from 'vitest'
import { decodePackets, Kind } from '../../src/shared-transport/packets.ts'
import type { GroupHostOptions } from '../../src/group-host/index.ts'
import { pass, until, virtualTime } from '../shared-transport/network.ts'
import { text } from '../support/messages.ts'
import { FIXED, Hosts, type Room, startRoom } from './hosts.ts'

type Options = Partial<GroupHostOptions<Room>>

const ABC = ['a', 'b', 'c']
const UNLOAD = { unloadAfterMs: 1_000 }

/** Starts hosts that count the starts of their replicas, with the group `room` unloaded on a, b and c. */
async function startUnloaded(ids = 'abc', own: (id: string) => Options = () => UNLOAD) {
  const hosts = new Hosts(ids.split(''))
  const starts: string[] = []
  const launch = async (some: string, options?: Options): Promise<void> => {
    for (const id of some)
      await hosts.start(id, {
        start: (group, name) => (starts.push(id), startRoom(group, name)),
        ...(options ?? own(id)),
      })
  }
  const restart = (some: string) => hosts.stop(some).then(() => launch(some))
  const loaded = (): string => {
    const isLoaded = (id: string) => hosts.at(id).status().unloaded < hosts.at(id).status().groups
    return ids.split('').filter(isLoaded).join('')
  }
  await launch(ids)
  await hosts.at('a').create('room', ABC)
  await hosts.write('a', 'room', 'first')
  await pass(15_000)
  starts.length = 0
  return { hosts, starts, launch, restart, loaded }
}

const entriesOn = (hosts: Hosts, id: string) =>
  hosts.directory(id).groups.get('room')?.disk?.entries

test('an idle group is unloaded, and a request on any member loads it quickly', async () => {
  const { hosts, loaded } = await startUnloaded()
  for (const id of ABC) {
    await until(() => loaded() === '')
    expect([hosts.at(id).list(), hosts.at(id).status().unloaded]).toEqual([['room'], 1])
    const startMs = virtualTime().now()
    await hosts.write(id, 'room', id)
    expect(virtualTime().now() - startMs).toBeLessThan(50)
  }
  expect(await hosts.read('a', 'room')).toEqual(['first', ...ABC])
})

test(
  'an unloaded group does not start after a restart, a failure or a partition',
  LONG,
  async () => {
    const { hosts, starts, restart } = await startUnloaded()
    await restart('abc')
    await pass(5_000)
    for (const id of ABC) await hosts.stop(id).then(() => pass(5_000).then(() => restart(id)))
    hosts.network.partition('a')
    await pass(5_000)
    hosts.network.heal()
    await pass(70_000)
    expect(starts).toEqual([])
  },
)

test(
  'the status counts an unloaded group that lacks a member, but not a routine load',
  LONG,
  async () => {
    const { hosts, loaded } = await startUnloaded()
    const problems = (id: string): number => {
      const { starting, leaderless, degraded } = hosts.at(id).status()
      return starting + leaderless.length + degraded
    }
    const writing = hosts.write('a', 'room', 'second')
    for (let step = 0; step < 30; step++)
      await pass(0.5).then(() => expect(ABC.map(problems)).toEqual([0, 0, 0]))
    await writing
    await until(() => loaded() === '')
    await hosts.stop('c')
    await pass(10)
    expect(problems('a')).toBe(1)
    hosts.keepPeers('ab')
    expect(hosts.at('a').status()).toMatchObject({ degraded: 1, peers: [{ state: 'up' }] })
  },
)

test('the status shows no healthy moment before a process has caught up', LONG, async () => {
  const { hosts, launch } = await startUnloaded()
  await hosts.stop('c')
  await hosts.at('a').create('new', ABC, FIXED)
  await until(() => hosts.at('a').status().unloaded + hosts.at('b').status().unloaded === 4)
  await launch('c')
  const isHealthy = (id: string): boolean => {
    const { starting, degraded, peers } = hosts.at(id).status()
    return starting + degraded === 0 && peers.every(({ state }) => state === 'up')
  }
  await until(() => ABC.every(isHealthy))
  expect(hosts.storing('new')).toBe('abc')
})

test('a call on an unloaded node has no effect, and says to call get', async () => {
  const { hosts, loaded } = await startUnloaded()
  const { node } = (await hosts.at('a').get('room'))!
  await until(() => loaded() === '')
  await expect(node.propose(text('lost'))).rejects.toMatchObject({
    code: 'UNAVAILABLE',
    message: expect.stringContaining('Call get again'),
  })
  expect([await node.stopped, await hosts.read('b', 'room')]).toEqual([null, ['first']])
})

test('a held replica serves after the other members were unloaded', LONG, async () => {
  const { hosts, loaded } = await startUnloaded()
  for (const id of ABC) {
    using held = (await hosts.at(id).hold('room'))!
    for (const other of ABC) {
      await pass(20_000)
      expect(loaded()).toBe(id)
      const startMs = virtualTime().now()
      await (other === id ? held.group.node.propose(text(id)) : hosts.write(other, 'room', other))
      expect(virtualTime().now() - startMs).toBeLessThan(200)
    }
  }
  await until(() => loaded() === '')
  expect(await hosts.at('a').hold('other')).toBeUndefined()
})

test('a replica that is loaded without a request finds the leader that stayed loaded', async () => {
  const { hosts } = await startUnloaded('abc', (id) => ({
    ...(id === 'b' && UNLOAD),
    start: (options, name) => startRoom({ ...options, leaderPriority: id === 'a' ? 2 : 1 }, name),
  }))
  const { node } = (await hosts.at('b').get('room'))!
  await pass(500)
  expect(node.status().leader).toBe('a')
})

test('neither describe nor the polls of a failed replica load a group', async () => {
  const { hosts, starts, launch } = await startUnloaded()
  await hosts.stop('c')
  await launch('c', { start: () => Promise.reject(new Error('a bad release')) })
  await pass(20_000)
  expect(await hosts.at('a').describe('room')).toMatchObject({ members: ABC, leader: null })
  expect(starts).toEqual([])
})

test('a replica with uncommitted entries is unloaded without a quorum, and commits them later', async () => {
  const { hosts, loaded } = await startUnloaded()
  await hosts.read('a', 'room')
  const rooms = await Promise.all(ABC.map(async (id) => (await hosts.at(id).get('room'))!))
  const { id, node } = rooms
    .map((room) => ({ id: room.node.id, node: room.node }))
    .find((room) => room.node.status().role === 'leader')!
  // Every member stores the entry, but the leader receives no acknowledgment.
  hosts.network.loses = ({ to }) => to === id
  const outcome = Promise.allSettled([node.propose(text('second'))])
  await pass(50)
  hosts.network.loses = () => true
  await outcome
  await until(() => loaded() === '')
  hosts.network.heal()
  const isCommitted = (each: string): boolean => {
    const { hardState, lastIndex } = hosts.directory(each).groups.get('room')!.disk!.load()
    return hardState.commitIndex === lastIndex
  }
  await until(() => ABC.every(isCommitted))
})

test('the polls of a member without a quorum do not keep loading the others', LONG, async () => {
  const { hosts, starts } = await startUnloaded('abcde')
  await hosts.at('a').move('room', { members: ['a', 'b', 'c', 'd', 'e'] })
  await pass(20_000)
  await hosts.stop('cde')
  using _ = await hosts.at('a').hold('room')
  await pass(15_000)
  starts.length = 0
  await pass(20_000)
  expect(starts).toEqual([])
})

test('an old copy rejoins a group that is unloaded between its polls', LONG, async () => {
  const { hosts, launch } = await startUnloaded()
  await hosts.stop('c')
  hosts.network.partition('c')
  await launch('c', { ...UNLOAD, allowRollback: true })
  await pass(20_000)
  hosts.network.heal()
  await until(() => hosts.at('c').status().rollback?.groups.length === 0)
  expect(await hosts.read('c', 'room')).toEqual(['first'])
})

test('a group pauses although the unloading of a member hangs', async () => {
  let gate = Promise.resolve()
  let release = (): void => {}
  const { hosts } = await startUnloaded('abc', (id) => ({
    ...(id === 'c' && UNLOAD),
    async start(options, name) {
      const room = await startRoom({ ...options, leaderPriority: id === 'a' ? 2 : 1 }, name)
      return { ...room, close: () => room.node.close().then(() => gate) }
    },
  }))
  gate = new Promise((resolve) => (release = resolve))
  await hosts.write('c', 'room', 'second')
  await pass(5_000)
  await hosts.write('a', 'room', 'third')
  await pass(5_000)
  const { paused } = hosts.at('a').status()
  release()
  expect(paused).toBe(1)
  await until(() => entriesOn(hosts, 'c')?.length === entriesOn(hosts, 'a')?.length)
})

test('a loaded replica campaigns again if the unloaded members have missed its messages', async () => {
  const { hosts } = await startUnloaded()
  const isRaftRecord = ({ kind }: { kind: number }) => kind === Kind.message || kind === Kind.hello
  hosts.network.loses = (message) =>
    'groups' in message && decodePackets(message.groups).some(isRaftRecord)
  using held = (await hosts.at('a').hold('room'))!
  await until(() => hosts.at('a').status().paused === 1)
  hosts.network.heal()
  await until(() => held.group.node.status().leader !== null)
  expect(hosts.at('a').status().leaderless).toEqual([])
})

test('a replica that is in use stays loaded, also after a restart', async () => {
  let isInUse = false
  const start: Options['start'] = async (options, name) => ({
    ...(await startRoom(options, name)),
    isInUse: () => isInUse,
  })
  const { hosts, restart, loaded } = await startUnloaded('abc', () => ({ ...UNLOAD, start }))
  isInUse = true
  await hosts.write('a', 'room', 'timer')
  await restart('abc')
  await pass(20_000)
  expect([loaded(), hosts.at('a').status().starting]).toEqual(['abc', 0])
  isInUse = false
  await until(() => loaded() === '')
})

test('a start without unloading makes the next start load every replica', async () => {
  const { hosts, starts, launch, restart } = await startUnloaded()
  await hosts.stop('c')
  await launch('c', {})
  await pass(5_000)
  starts.length = 0
  await restart('c')
  await pass(100)
  expect(starts).toContain('c')
})

const PEERS: [string, Options][] = [
  ['unload', UNLOAD],
  ['do not unload', {}],
]

describe.each(PEERS.slice(0, scaled(1, Infinity)))(
  'alongside processes that %s and have restarted, a process that has missed',
  (_, others) => {
    async function miss(change: (hosts: Hosts) => Promise<unknown>, isPartition: boolean) {
      const cluster = await startUnloaded('abcde', (id) => (id === 'c' ? UNLOAD : others))
      const { hosts, restart } = cluster
      if (isPartition) hosts.network.partition('c')
      else await hosts.stop('c')
      await change(hosts)
      await pass(15_000)
      await restart('abde')
      await pass(5_000)
      hosts.network.heal()
      if (!isPartition) await restart('c')
      await pass(6_000)
      return hosts
    }

    test.each(scaled([false], [false, true]))(
      'a write catches up (partition: %s)',
      async (isPartition) => {
        const hosts = await miss((each) => each.write('a', 'room', 'second'), isPartition)
        expect(entriesOn(hosts, 'c')).toEqual(entriesOn(hosts, 'a'))
      },
    )

    test.each(scaled([true], [false, true]))(
      'a deletion deletes its replica (partition: %s)',
      async (isPartition) => {
        const hosts = await miss((each) => each.at('a').delete('room'), isPartition)
        expect(hosts.storing('room')).toBe('')
      },
    )

    test('a move of all members deletes its replica', async () => {
      const hosts = await miss((each) => each.at('a').move('room', { members: ['d', 'e'] }), false)
      expect(hosts.storing('room')).toBe('de')
    })

    test('a creation creates its replica', async () => {
      const hosts = await miss((each) => each.at('a').create('new', ABC, FIXED), false)
      expect(hosts.storing('new')).toBe('abc')
    })
  },
)

test('hosts compare their unloaded groups again every minute', LONG, async () => {
  const { hosts } = await startUnloaded()
  hosts.network.sent.length = 0
  await pass(60_000)
  const calls = hosts.network.sent.map((sent) => ('groups' in sent ? sent.groups : undefined))
  expect(calls.map((call) => new TextDecoder().decode(call)).join()).toContain('"positions"')
})

test(
  'a replica whose other members were retired finds its group on other processes',
  LONG,
  async () => {
    const { hosts, restart } = await startUnloaded('abcde')
    await hosts.stop('c')
    await hosts.at('a').move('room', { members: ['d', 'e'] })
    await pass(15_000)
    await hosts.stop('ab')
    await restart('c')
    hosts.keepPeers('cde')
    await pass(5_000)
    expect(hosts.storing('room')).toBe('de')
  },
)

test('the log that a load replays does not grow with the number of loads', LONG, async () => {
  const { hosts, loaded } = await startUnloaded()
  for (let cycle = 0; cycle < 40; cycle++) {
    await hosts.read('a', 'room')
    await until(() => loaded() === '')
  }
  const { lastIndex, snapshotIndex } = (await hosts.at('a').get('room'))!.node.status()
  expect(lastIndex).toBeGreaterThan(40)
  expect(lastIndex - snapshotIndex).toBeLessThanOrEqual(32)
})

describe('maxLoadedGroups', () => {
  const NAMES = ['0', '1', '2', '3', '4', '5']

  async function startLimited() {
    const running = { now: 0, peak: 0 }
    const hosts = await Hosts.start('abc', {
      maxLoadedGroups: 2,
      async start(options, name) {
        const room = await startRoom(options, name)
        if (options.id !== 'a') return room
        running.peak = Math.max(running.peak, ++running.now)
        return { ...room, close: () => room.node.close().finally(() => running.now--) }
      },
    })
    for (const name of NAMES) await (await hosts.at('a').create(name, ABC)).node.read()
    await pass(15_000)
    running.peak = running.now
    return { hosts, running }
  }

  test('bounds concurrent requests, and a backup of every group', LONG, async () => {
    const { hosts, running } = await startLimited()
    await Promise.all(NAMES.map((name) => hosts.write('a', name, name)))
    for (const name of hosts.at('a').list()) {
      const chunks: Uint8Array[] = []
      for await (const chunk of hosts.at('a').backup(name)) chunks.push(chunk)
      expect(chunks.map((chunk) => new TextDecoder().decode(chunk)).join('')).toContain(`"${name}"`)
    }
    expect([running.peak, hosts.at('a').status().groups]).toEqual([2, NAMES.length])
  })

  test('rejects a request while all loaded groups are held, but loads a group for another member', async () => {
    const { hosts } = await startLimited()
    const held = await Promise.all(['0', '1'].map((name) => hosts.at('a').hold(name)))
    const getting = hosts.at('a').get('2')
    await pass(1_000)
    expect(hosts.at('a').status().waitingCalls).toBe(1)
    await expect(getting).rejects.toMatchObject({
      code: 'UNAVAILABLE',
      message: expect.stringContaining('raise maxLoadedGroups'),
    })
    await hosts.stop('c')
    await hosts.write('b', '2', 'value')
    held[0]?.release()
    expect(await hosts.read('a', '3')).toEqual([])
  })

  test('unloads another group if closing one hangs', async () => {
    let release = (): void => {}
    const gate = new Promise<void>((resolve) => (release = resolve))
    const hosts = await Hosts.start('a', {
      maxLoadedGroups: 2,
      async start(options, name) {
        const room = await startRoom(options, name)
        return name === '0' ? { ...room, close: () => gate } : room
      },
    })
    const create = (name: string) =>
      hosts
        .at('a')
        .create(name, ['a'])
        .finally(() => pass(2_000))
    const outcomes = []
    for (const name of NAMES) outcomes.push(...(await Promise.allSettled([create(name)])))
    release()
    expect(outcomes.map(({ status }) => status)).toEqual(NAMES.map(() => 'fulfilled'))
  })

  test('limits the rate at which moves load groups', LONG, async () => {
    const hosts = await Hosts.start('abcd', { ...UNLOAD, maxPacedGroups: 1 })
    const names = Array.from({ length: 12 }, (_, at) => `${at}`)
    for (const name of names) await hosts.at('a').create(name, ABC)
    await until(() => ABC.every((id) => hosts.at(id).status().unloaded === names.length))
    const moves = names.map((name) => hosts.at('d').move(name, { from: 'c', to: 'd' }))
    await pass(150)
    expect(hosts.at('a').status().unloaded).toBeGreaterThanOrEqual(6)
    await Promise.all(moves)
  })
})

test.each([{ unloadAfterMs: 999 }, { maxLoadedGroups: 0 }])('%o is rejected', async (options) => {
  await expect(new Hosts(['a']).start('a', options)).rejects.toThrow(RangeError)
})

test(
  'the status shows a replica that is loaded before its position was compared',
  LONG,
  async () => {
    const { hosts, launch } = await startUnloaded()
    await hosts.stop('c')
    await hosts.write('a', 'room', 'missed')
    await launch('c', {
      ...UNLOAD,
      start: (group, name) => pass(800).then(() => startRoom(group, name)),
    })
    const loading = hosts.at('c').get('room')
    await until(() =>
      hosts
        .at('c')
        .status()
        .peers.every(({ state }) => state === 'up'),
    )
    expect(hosts.at('c').status().starting).toBe(1)
    await loading
  },
)
